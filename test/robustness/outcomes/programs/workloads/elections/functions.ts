/** Lambda functions with `leaderOnly()`, all of which receive each trigger of each election. */
import { Election } from 'tenure';
import { leaderOnly } from 'tenure/lambda';
import { cost, count, sum, type Workload } from '../harness/family.js';
import { type Inputs, listOf, MINUTE_MS, SECOND_MS, seconds } from '../harness/inputs.js';
import { LEASE_TABLE, Tables } from '../harness/tables.js';
import { aborted, forever, work } from '../harness/work.js';
import { Process, type World } from '../harness/world.js';
import { billedSeriesOf } from './metric-log.js';

const TRIGGERS = 6;

type Behaviour = (leadership: { readonly signal: AbortSignal }, workMs: number) => Promise<unknown>;

const HEALTHY = {
  returns: (leadership, workMs) => work('ignores its signal', workMs, leadership),
  'checks its signal and returns': (leadership, workMs) => work('throws on its signal', workMs, leadership),
  'works until its signal aborts and returns': ({ signal }) => aborted(signal),
} satisfies Record<string, Behaviour>;

const BROKEN = {
  throws: () => Promise.reject(new Error('There is no route to the database.')),
  'hangs until its signal aborts and throws': ({ signal }) => aborted(signal).then(() => signal.throwIfAborted()),
  hangs: forever,
} satisfies Record<string, Behaviour>;

interface FunctionPlan {
  readonly id: string;
  readonly text: string;
  readonly behaviour: Behaviour;
  readonly isHealthy: boolean;
  /** How long after the trigger it is invoked. */
  readonly lateMs: number;
  readonly workMs: number;
  readonly timeoutMs: number;
}

/** What became of one trigger of one election. */
interface Trigger {
  goodRuns: number;
  failedInvocations: number;
}

export function functions(inputs: Inputs): Workload {
  const elections = inputs.magnitude(1, 20);
  const timeoutMs = inputs.pick([30, 60, 300]) * SECOND_MS;
  const everyMs = Math.max(timeoutMs, inputs.pick([1, 5, 60]) * MINUTE_MS);
  const workMs = inputs.magnitude(50, timeoutMs / 2);
  const usual = inputs.pick(Object.entries(HEALTHY));
  const plans = listOf(inputs.pick([1, 2, 2, 3]), (index): FunctionPlan => {
    const isHealthy = inputs.withProbability(0.75);
    const [name, behaviour] = isHealthy ? usual : inputs.pick(Object.entries(BROKEN));
    const lateMs = index === 0 ? 0 : inputs.integer(0, inputs.pick([SECOND_MS, 2 * timeoutMs, 2 * timeoutMs]));
    const text = `a function that is ${seconds(lateMs)} late and ${name}`;
    return { id: `function-${index}`, text, behaviour, isHealthy, lateMs, workMs, timeoutMs };
  });
  const setting = `${elections} elections, triggers every ${seconds(everyMs)}, a timeout of ${seconds(timeoutMs)}`;

  return {
    text: [setting, `work of ${seconds(workMs)}`, ...plans.map(({ text }) => text)].join('; '),
    runs: elections < 5 ? 3 : 1,
    async run(world) {
      const tables = new Tables(world);
      const triggers = listOf(elections, (tenant) => {
        const invokers = plans.map((plan) => ({ plan, invoke: invokerOf(world, tables, `tenant-${tenant}`, plan) }));
        return listOf(TRIGGERS, (index) => {
          const trigger = { goodRuns: 0, failedInvocations: 0 };
          for (const { plan, invoke } of invokers) world.at(index * everyMs + plan.lateMs, () => invoke(trigger));
          return trigger;
        });
      }).flat();
      const series = await billedSeriesOf(() => world.runUntil(TRIGGERS * everyMs + 3 * timeoutMs));
      const isAllHealthy = plans.every(({ isHealthy }) => isHealthy);
      const falseAlarms = series.filter((one) => isAllHealthy && one.startsWith('WorkFailed '));
      const served = triggers.filter(({ goodRuns }) => goodRuns > 0).length;
      const perElection = (of: (trigger: Trigger) => number) => count(sum(triggers.map(of)) / elections);
      return {
        'triggers without a good run, per election': perElection(({ goodRuns }) => Number(goodRuns === 0)),
        'repeats of a good run, per election': perElection(({ goodRuns }) => Math.max(0, goodRuns - 1)),
        'failed invocations of healthy functions, per election': perElection((one) => one.failedInvocations),
        'billed metric series': { amount: series.length },
        'elections that report failed work although every function is healthy': { amount: falseAlarms.length },
        'requests for each trigger with a good run': served > 0 ? cost(tables.requests / served) : undefined,
      };
    },
  };
}

/** Invokes a function as Lambda does: in an idle environment or a new one, which is ended at the timeout. */
function invokerOf(world: World, tables: Tables, name: string, plan: FunctionPlan): (trigger: Trigger) => void {
  const coldStart = () => {
    const process = new Process(world);
    const election = new Election({ name, tableName: LEASE_TABLE, client: tables.clientOf(process), id: plan.id });
    election.on('error', () => {});
    const run = async (trigger: Trigger, leadership: Parameters<Behaviour>[0]) => {
      await plan.behaviour(leadership, plan.workMs);
      trigger.goodRuns += 1;
    };
    const handler = leaderOnly(election, run, { ifNotLeader: 'skip' });
    return { process, handler };
  };
  const idle: ReturnType<typeof coldStart>[] = [];

  return (trigger) => {
    const environment = idle.pop() ?? coldStart();
    const { process, handler } = environment;
    const deadlineMs = world.nowMs + plan.timeoutMs;
    const fail = () => {
      if (plan.isHealthy) trigger.failedInvocations += 1;
    };
    const cancelTimeout = process.after(plan.timeoutMs, () => {
      process.isAlive = false;
      fail();
    });
    process.after(0, async () => {
      await handler(trigger, { getRemainingTimeInMillis: () => deadlineMs - world.nowMs }).catch(fail);
      cancelTimeout();
      idle.push(environment);
    });
  };
}
