/** Plants faults in the stacks of `npm run e2e -- --aws`, in the model of an account, and sees which checks fail. */
import { beforeAll, describe, expect, it } from 'vitest';
import { Election } from '../../../lib/index.js';
import type { Provoked } from '../../e2e/aws/account/alarms.js';
import type { Call } from '../../e2e/aws/account/checking.js';
import { BUSY_CHECKS } from '../../e2e/aws/account/election/busy-leader.js';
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

  /** A minute of saves takes thousands of requests, so the default is the emulator's few seconds. */
  async function check(account: Account, plant: Plant, { heardFrom = 1, isEmulated = true } = {}) {
    await account.deploy(assembly);
    plant(account);
    const dynamodb = clientOf(account);
    const report = new Report(() => {});
    return onTimeOf(account, async () => {
      const observed = observe(account, dynamodb, heardFrom);
      await checkElection(new Environment({ dynamodb, isEmulated } as Cloud, report), observed);
      await observed.watch.stop();
      const failed = report.lines.filter(({ outcome }) => outcome === 'failed').map(({ what }) => what);
      const notPassed = report.lines.filter(({ outcome }) => outcome !== 'passed').map(({ what }) => what);
      const delays = report.times.filter(({ what }) => what.startsWith('from the expiry to its event'));
      return { observed, failed, notPassed, delays };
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
    const { notPassed, observed, delays } = await check(account, () => {}, { heardFrom: 2, isEmulated: false });
    expect(notPassed).toEqual([]);
    expect(delays.map(({ what }) => what.split(', ')[1])).toEqual([
      expect.stringMatching(/^after 2\d\d saves with items in 6\d s$/),
      'without saves',
      'without saves',
    ]);
    expect(await falseAlarms(account, orderedCrashes(observed))).toEqual([]);
  });

  it('pass if the tick wins one kill', async () => {
    await using account = await Account.open();
    const { notPassed, observed, delays } = await check(account, late('Watchdog', 80_000));
    const isByTick = (term: number) =>
      observed.watch.sightings.find(({ record }) => record.term === term)!.record.vacatedAt === undefined;
    expect(observed.killed.slice(0, 2).map(({ term }) => isByTick(term + 1))).toEqual([true, false]);
    expect(notPassed).toEqual([BUSY_CHECKS.prompt]);
    expect(delays).toHaveLength(3);
  });

  it("pass if the stream's polling starts after five minutes", async () => {
    await using account = await Account.open();
    const { failed, notPassed } = await check(account, late('Publisher', 5 * MINUTE));
    expect({ failed, notPassed }).toEqual({ failed: [], notPassed: [BUSY_CHECKS.prompt] });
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

  /** Four polls a second, each of ten records before the filter. */
  const batchesBeforeFilter: Plant = ({ tables, timeline }) => {
    const readers = tables.readers.splice(0);
    let readAt = 0;
    tables.readers.push((record) => {
      readAt = Math.max(readAt, timeline.now) + 1_000 / (4 * 10);
      timeline.after(readAt - timeline.now, () => {
        for (const read of readers) read(record);
      });
    });
  };
  it('fail if the saves delay the event, and show that beside the other crashes', async () => {
    await using account = await Account.open();
    const { failed, delays } = await check(account, batchesBeforeFilter, { isEmulated: false });
    expect(failed).toEqual([BUSY_CHECKS.prompt]);
    expect(delays.map(({ ms }) => Math.floor(ms / MINUTE))).toEqual([1, 0, 0]);
  });

  /** Answers each save with success, but carries out only these elements of its transaction. */
  const keepsOfSaves =
    (start: number, end?: number): Plant =>
    ({ tables }) => {
      const serve = tables.serve.bind(tables);
      tables.serve = (operation, input, accesses) => {
        const { TransactItems } = input as { TransactItems?: object[] };
        if (TransactItems === undefined) return serve(operation, input, accesses);
        return serve(operation, { ...input, TransactItems: TransactItems.slice(start, end) });
      };
    };
  it.each<[string, Plant, string[]]>([
    ['an item is not written', keepsOfSaves(1), [BUSY_CHECKS.items]],
    ['no checkpoint is stored', keepsOfSaves(0, 1), [BUSY_CHECKS.saves, BUSY_CHECKS.items]],
  ])('fail if %s', async (_, plant, expected) => {
    await using account = await Account.open();
    expect((await check(account, plant)).failed).toEqual(expected);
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
