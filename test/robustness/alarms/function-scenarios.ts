/** The scenarios of a set-up of functions: healthy, with each fault, and with single requests reset. */
import assert from 'node:assert/strict';
import type { Account } from '../../support/account/account.js';
import type { LambdaFunction } from '../../support/account/services/lambda.js';
import { MINUTE } from '../../support/account/timeline.js';
import { expectAlarm, expectLog, expectWidgets, runsSince, settle } from './checks.js';
import { FAULTS, type Fault, type FaultName, STALLS } from './function-faults.js';
import type { FunctionSetUp } from './function-set-ups.js';
import type { Expectation, Scenario } from './scenario.js';

/** A rate counts from the deployment, so rates and cron expressions then fire together. */
const ON_THE_HOUR = '2030-01-07T10:00:00Z';
/** The longest time between two steps of continuous work, which sleeps for 20 s. */
const MAX_GAP_MS = 22_000;
/** The longest that an invocation can hang. */
const MAX_TIMEOUT_MS = 15 * MINUTE;
/** A fault starts this long before a run is due, and its time counts from that run. */
const LEAD_MS = 100;
const LATEST_DELIVERY_MS = 59_000;

/** The functions that run the work: those that a schedule invokes. */
export const candidatesOf = ({ functions, schedules }: Account): LambdaFunction[] =>
  functions.filter((fn) => schedules.some(({ resource }) => resource.properties.Target?.Arn === fn.resource.arn));

/** The candidate that ran the work last. */
function leaderOf(account: Account): LambdaFunction {
  const { group } = account.logs.events.findLast(({ text }) => text.endsWith('work done'))!;
  return candidatesOf(account).find(({ logGroup }) => logGroup === group)!;
}

/** Settles, and stops shortly before a run is due. Returns the check that no alarm has fired. */
async function beforeRun(account: Account, { periodMs = MINUTE }: FunctionSetUp): Promise<() => void> {
  for (const [index, schedule] of account.schedules.entries()) schedule.delaysMs = () => [500 + 20_000 * index];
  const expectQuiet = await settle(account);
  await account.pass(periodMs - (account.now % periodMs) - LEAD_MS);
  return expectQuiet;
}

/** Checks that continuous work had no gap, or that each period had one run. */
function expectEveryRun(account: Account, { periodMs }: FunctionSetUp, since: number): string {
  const runs = runsSince(account, since);
  if (periodMs === undefined) {
    const gapMs = Math.max(...[...runs, account.now].map((at, index) => at - (runs[index - 1] ?? since)));
    assert.ok(gapMs <= MAX_GAP_MS, `The work stopped for ${gapMs} ms.`);
    return `${runs.length} steps`;
  }
  const counts = Array.from({ length: Math.round((account.now - since) / periodMs) }, () => 0);
  for (const at of runs) counts[Math.floor((at - since) / periodMs)]! += 1;
  assert.ok(
    counts.every((count) => count === 1),
    `Expected one run in each period, but counted ${counts}.`,
  );
  return `${runs.length} runs`;
}

function healthy(setUp: FunctionSetUp): Scenario {
  /** Each phase of continuous work lasts long enough that all of them include a relay. */
  const phaseMs = setUp.periodMs === undefined ? 5 * MINUTE : Math.max(2 * setUp.periodMs, 5 * MINUTE);
  async function run(account: Account): Promise<string> {
    const expectQuiet = await beforeRun(account, setUp);
    const since = account.now;
    await account.pass(phaseMs);
    for (const fn of account.functions) fn.recycle();
    await account.pass(phaseMs);
    // Only a job promises one run for a firing that is delivered twice.
    const delays = setUp.kind === 'job' ? [500, 500, LATEST_DELIVERY_MS] : [LATEST_DELIVERY_MS];
    for (const schedule of account.schedules) schedule.delaysMs = () => delays;
    await account.pass(phaseMs);
    for (const fn of account.functions) fn.update({ BUILD: 'second' });
    await account.pass(phaseMs);
    const remark = expectEveryRun(account, setUp, since);
    expectQuiet();
    expectWidgets(account, setUp.widgets);
    const errors = account.functions.flatMap(({ invocations }) => invocations.filter((outcome) => 'error' in outcome));
    assert.deepEqual(errors, []);
    return remark;
  }
  return { setUp, title: 'healthy', startsAt: ON_THE_HOUR, run };
}

/** The alarm must fire, the log must have the cause, and the work must resume after the repair. */
function faulty(setUp: FunctionSetUp, fault: Fault, expectation: Expectation): Scenario {
  async function run(account: Account): Promise<string> {
    (await beforeRun(account, setUp))();
    const since = account.now;
    const repair = fault.inject(candidatesOf(account), account);
    const remark = await expectAlarm(account, expectation, since + LEAD_MS);
    expectLog(account, since, fault.logged);
    repair();
    await expectRun(account, MAX_TIMEOUT_MS + (setUp.periodMs ?? 0), 'after the repair');
    return remark;
  }
  return { setUp, title: fault.title, expectations: [expectation], startsAt: ON_THE_HOUR, run };
}

async function expectRun(account: Account, withinMs: number, when: string): Promise<void> {
  const since = account.now;
  const hasRun = await account.pass(withinMs, () => runsSince(account, since).length > 0);
  assert.ok(hasRun, `The work did not resume within ${withinMs / MINUTE} min ${when}.`);
}

/** Only the leader is broken: the other candidate must take the work over, and keep it. */
function oneBroken(setUp: FunctionSetUp, fault: Fault, expectation: Expectation): Scenario {
  async function run(account: Account): Promise<string> {
    (await beforeRun(account, setUp))();
    const since = account.now;
    fault.inject([leaderOf(account)], account);
    await expectRun(account, (fault === FAULTS.hangs ? MAX_TIMEOUT_MS : 0) + 4 * MINUTE, 'in the healthy candidate');
    const remark = await expectAlarm(account, expectation, since + LEAD_MS);
    expectLog(account, since, fault.logged);
    for (let minute = 0; minute < 4; minute += 1) await expectRun(account, MINUTE + 1_000, 'again');
    return remark;
  }
  const title = `in one candidate, ${fault.title}; another takes over`;
  return { setUp, title, expectations: [expectation], startsAt: ON_THE_HOUR, run };
}

/** In each period, one request of some function is reset: the first, then the second, and so on. */
function resets(setUp: FunctionSetUp): Scenario {
  const { periodMs = 20_000 } = setUp;
  async function run(account: Account): Promise<string> {
    const expectQuiet = await beforeRun(account, setUp);
    const since = account.now;
    let count = 0;
    for (const fault of ['reset', 'reset afterwards'] as const) {
      for (let target = 0, seen = 1; target <= seen && target < 12; target += 1) {
        seen = 0;
        account.api.fault = () => (seen++ === target ? fault : undefined);
        await account.pass(periodMs);
        count += Number(seen > target);
      }
    }
    expectEveryRun(account, setUp, since);
    expectQuiet();
    return `${count} resets`;
  }
  return { setUp, title: 'one request is reset', expectations: [{ minutes: 0 }], startsAt: ON_THE_HOUR, run };
}

/** With `ifNotLeader: 'skip'`, work that lasts until its signal aborts and then returns has not failed. */
function worksUntilSignal(setUp: FunctionSetUp): Scenario {
  async function run(account: Account): Promise<string> {
    const expectQuiet = await beforeRun(account, setUp);
    const since = account.now;
    for (const fn of candidatesOf(account)) fn.update({ CONTINUOUS: 'true', SKIPS: 'true' });
    await account.pass(4 * MINUTE);
    expectQuiet();
    const steps = runsSince(account, since).length;
    assert.ok(steps > 4, `Expected several steps in each run, but counted ${steps} in all.`);
    return `${steps} steps`;
  }
  return { setUp, title: "with 'skip', the work returns when its signal aborts", startsAt: ON_THE_HOUR, run };
}

/** By default, the same work may have stopped early. */
function stopsEarly(setUp: FunctionSetUp): Scenario {
  async function run(account: Account): Promise<string> {
    (await beforeRun(account, setUp))();
    for (const fn of candidatesOf(account)) fn.setVariables({ CONTINUOUS: 'true' });
    return expectAlarm(account, { alarm: 'workFailed', minutes: 2 }, account.now + LEAD_MS);
  }
  return { setUp, title: 'the work returns when its signal aborts', startsAt: ON_THE_HOUR, run };
}

/** These need several functions whose timeout ends before the next trigger. */
const timeoutScenarios = (setUp: FunctionSetUp): Scenario[] =>
  setUp.name === 'listed'
    ? [worksUntilSignal(setUp), stopsEarly(setUp), oneBroken(setUp, STALLS, { alarm: 'workFailed', minutes: 2 })]
    : [];

export function functionScenarios(setUp: FunctionSetUp): Scenario[] {
  const each = (promises: Partial<Record<FaultName, Expectation>>, make: typeof faulty) =>
    Object.entries(promises).map(([name, expectation]) => make(setUp, FAULTS[name as FaultName], expectation));
  return [
    healthy(setUp),
    ...each(setUp.promises, faulty),
    ...each(setUp.oneOfSeveral ?? {}, oneBroken),
    ...timeoutScenarios(setUp),
    resets(setUp),
  ];
}
