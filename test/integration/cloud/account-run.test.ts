/** Plants faults in the stacks of `npm run e2e -- --aws`, in the model of an account, and sees which checks fail. */
import { beforeAll, describe, expect, it } from 'vitest';
import { Election } from '../../../lib/index.js';
import type { Provoked } from '../../e2e/aws/account/alarms.js';
import type { Call } from '../../e2e/aws/account/checking.js';
import { FAILOVER_CHECKS } from '../../e2e/aws/account/election/failover.js';
import { checkElection } from '../../e2e/aws/account/election.js';
import { orderedCrashes } from '../../e2e/aws/account/election-monitoring.js';
import { checkFamilyJob } from '../../e2e/aws/account/family-job.js';
import type { Cloud } from '../../e2e/aws/cloud.js';
import { Environment } from '../../e2e/aws/environment.js';
import { Report } from '../../e2e/aws/report.js';
import { Account } from '../../support/account/account.js';
import { type EcsInput, HEALTHY } from '../../support/account/services/ecs-tasks.js';
import type { Assembly } from '../../support/account/template.js';
import { MINUTE } from '../../support/account/timeline.js';
import {
  clientOf,
  functionOf,
  observe,
  onTimeOf,
  synthesisePart,
  variableOf,
} from '../../support/account-run/on-model.js';

type Plant = (account: Account) => unknown;

/** The alarms that would fail the check of a quiet start. */
async function falseAlarms(account: Account, provoked: readonly Provoked[]): Promise<string[]> {
  await account.pass(10 * MINUTE);
  const fired = account.alarms.filter(({ firingAt }) => firingAt.length > 0).map(({ resource }) => resource);
  const unprovoked = fired.filter(({ properties: { MetricName, Dimensions = [] } }) =>
    provoked.every(({ metric, of }) => metric !== MetricName || Dimensions.every(({ Value }) => Value !== of)),
  );
  return unprovoked.map(({ path }) => path);
}

describe('the checks of the election', () => {
  const { stream, watchdog, published, woken, prompt } = FAILOVER_CHECKS;
  let assembly: Assembly;
  beforeAll(async () => {
    assembly = await synthesisePart('account/election');
  });

  async function check(account: Account, plant: Plant, heardFrom = 1) {
    await account.deploy(assembly);
    plant(account);
    const dynamodb = clientOf(account);
    const report = new Report(() => {});
    return onTimeOf(account, async () => {
      const observed = observe(account, dynamodb, heardFrom);
      await checkElection(new Environment({ dynamodb } as Cloud, report), observed);
      await observed.watch.stop();
      const failed = report.lines.filter(({ outcome }) => outcome === 'failed').map(({ what }) => what);
      return { observed, failed, notPassed: report.lines.filter(({ outcome }) => outcome !== 'passed') };
    });
  }

  const dead =
    (id: string): Plant =>
    (account) => {
      functionOf(account, id).invoke = async () => ({ error: 'It does not start.' });
    };
  const late =
    (id: string, ms: number): Plant =>
    (account) => {
      const fn = functionOf(account, id);
      const invoke = fn.invoke.bind(fn);
      const started = account.timeline.sleep(ms);
      fn.invoke = (event) => started.then(() => invoke(event));
    };
  const disabledRule: Plant = (account) => {
    const rule = account.resources('Events::Rule').find(({ path }) => path.includes('Vacancy'))!;
    Object.assign(rule.properties, { State: 'DISABLED' });
  };

  it('pass on a healthy stack whose first event they miss, and fire no other alarm than they expect', async () => {
    await using account = await Account.open();
    const { notPassed, observed } = await check(account, () => {}, 2);
    expect(notPassed).toEqual([]);
    expect(await falseAlarms(account, orderedCrashes(observed))).toEqual([]);
  });

  it('pass if the tick wins one kill', async () => {
    await using account = await Account.open();
    const { notPassed, observed } = await check(account, late('Watchdog', 80_000));
    const isByTick = (term: number) =>
      observed.watch.sightings.find(({ record }) => record.term === term)!.record.vacatedAt === undefined;
    expect([notPassed, ...observed.killed.map(({ term }) => isByTick(term + 1))]).toEqual([[], true, false]);
  });

  it("pass if the stream's polling starts after five minutes", async () => {
    await using account = await Account.open();
    expect((await check(account, late('Publisher', 5 * MINUTE))).notPassed).toEqual([]);
  });

  const luckyTicks: Plant = (account) => {
    disabledRule(account);
    account.schedules[0]!.delaysMs = () => [500, 12_000, 24_000, 36_000, 48_000];
  };
  it.each<[string, Plant, string[]]>([
    ['a dead watchdog', dead('Watchdog'), [watchdog]],
    ['a dead publisher', dead('Publisher'), [stream, published, woken, prompt]],
    ['a disabled rule', disabledRule, [woken, prompt]],
    ['a disabled rule, although a tick soon follows each expiry', luckyTicks, [woken]],
  ])('fail with %s', async (_, plant, expected) => {
    await using account = await Account.open();
    const { failed } = await check(account, plant);
    expect(failed.filter((what) => Object.values(FAILOVER_CHECKS).includes(what))).toEqual(expected);
  });
});

describe('the checks of the job that is started by its family', () => {
  let assembly: Assembly;
  beforeAll(async () => {
    assembly = await synthesisePart('ecs-jobs');
  });

  async function check(account: Account, plant: Plant, isEmulated = false) {
    await account.deploy(assembly);
    account.ecs.script = { ...HEALTHY, runsMs: 14 * MINUTE };
    plant(account);
    const table = { client: clientOf(account), tableName: variableOf(functionOf(account, 'hangs'), 'table') };
    const call: Call = async (_, operation, input) => account.ecs.serve(operation, input as EcsInput).body as never;
    const report = new Report(() => {});
    const provoked = await onTimeOf(account, async () => {
      await using job = new Election({ name: 'hangs', ...table });
      return await checkFamilyJob({ report, call, isEmulated }, job, table);
    });
    return { provoked, outcomes: report.lines.map(({ outcome }) => outcome) };
  }

  const withoutTokens: Plant = ({ ecs }) => {
    const serve = ecs.serve.bind(ecs);
    ecs.serve = (operation, { clientToken, ...input }) => serve(operation, input);
  };
  const refuses =
    (refused: string): Plant =>
    ({ ecs }) => {
      const serve = ecs.serve.bind(ecs);
      ecs.serve = (operation, input) =>
        operation === refused ? { status: 400, body: { __type: 'AccessDeniedException' } } : serve(operation, input);
    };

  it('pass on a healthy stack, and fire no other alarm than they expect', async () => {
    await using account = await Account.open();
    const { outcomes, provoked } = await check(account, () => {});
    expect(outcomes).toEqual(['passed', 'passed', 'passed']);
    expect(account.ecs.tasks.map(({ input }) => input.taskDefinition)).toEqual([expect.not.stringContaining(':')]);
    expect(await falseAlarms(account, provoked)).toEqual([]);
  });

  it.each<[string, Plant, boolean, string[]]>([
    ['the launch is denied', refuses('RunTask'), false, ['failed', 'unchecked', 'unchecked']],
    ['ECS ignores the token', withoutTokens, false, ['passed', 'failed', 'passed']],
    ['the emulator ignores the token', withoutTokens, true, ['passed', 'unchecked', 'passed']],
    ['the stop is denied', refuses('StopTask'), false, ['passed', 'passed', 'failed']],
  ])('notice that %s', async (_, plant, isEmulated, expected) => {
    await using account = await Account.open();
    expect((await check(account, plant, isEmulated)).outcomes).toEqual(expected);
  });
});
