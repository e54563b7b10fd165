/** A pool under load: many lanes, many callers, or a slow or throttled table. */
import { BatchExecuteStatementCommand, type BatchStatementRequest, type QueryInput } from '@aws-sdk/client-dynamodb';
import { expect, test } from 'vitest';
import { isThrottled } from '../../../../lib/dynamo/failure.js';
import { optional } from '../../../support/required-faults.js';
import { LEASE_MS } from '../../../support/simulation/tasks/cluster/table.js';
import { keysOfOneLane, OWNS, workforceOf } from '../../../support/simulation/tasks/workforce/setup.js';
import {
  LANES,
  type WorkerProcess,
  WorkforceSimulation,
} from '../../../support/simulation/tasks/workforce/simulation.js';

test.each([
  ['tasks', 'QueryCommand open'],
  ['lanes', 'registrar other'],
] as const)('a worker with many lanes limits its concurrent requests: %s', async (does, request) => {
  const sim = new WorkforceSimulation(1);
  sim.lanes = 100;
  let open = 0;
  const node = sim.addWorker('a', { does });
  node.script = (what) => {
    if (what !== request || !node.worker?.lanes.length) return undefined;
    open += 1;
    return 'hangs';
  };
  await sim.until('it sends requests', () => open > 0);
  expect(open).toBeLessThanOrEqual(32);
});

test('concurrent submissions are limited', async () => {
  const sim = new WorkforceSimulation(1);
  const node = sim.addWorker('a');
  let open = 0;
  node.script = (what) => (what === 'UpdateItemCommand task' && ++open ? 'hangs' : undefined);
  for (let n = 0; n < 100; n += 1) void node.pool.submit(n);
  await sim.until('it submits', () => open > 0);
  expect(open).toBeLessThanOrEqual(64);
});

test('a worker whose query takes longer than a poll still fills its concurrency', async () => {
  const sim = new WorkforceSimulation(1);
  const node = sim.addWorker('a', { concurrency: 3 });
  const { tasks, cluster } = node.pool.context;
  const peek = tasks.peek.bind(tasks);
  tasks.peek = (...asked) =>
    new Promise<void>((go) => cluster.clock.after(2 * cluster.pollMs, go)).then(() => peek(...asked));
  await sim.answer(node.pool.scatter([1, 2, 3].map(() => ({ payload: {} }))));
  await sim.until('one has started', () => sim.runs.size > 0);
  await sim.pass(cluster.pollMs);
  expect(sim.runs.size).toBe(3);
});

test('a closed worker leaves no timer, even after a malformed task', async () => {
  const sim = new WorkforceSimulation(1);
  const { pool, cluster, machine } = sim.addWorker('a');
  let [faults, rung] = [0, 0];
  const { after } = machine.clock;
  machine.clock.after = (ms, run) =>
    after(ms, () => {
      rung += 1;
      run();
    });
  cluster.on('error', () => {
    faults += 1;
  });
  await sim.answer(pool.submit({}, { key: 'x', delayMs: 1_000 }));
  Object.assign(sim.work.items.get('task#shop#work#x task')!, { tries: { S: 'many' } });
  await sim.until('it is reported', () => faults > 0);
  await sim.answer(pool.close().then(() => cluster.close()));
  rung = 0;
  await sim.pass(100_000);
  expect(rung).toBe(0);
});

test('a worker that cannot start writes nothing, even when it is closed', async () => {
  const sim = new WorkforceSimulation(1);
  const { pool } = sim.addWorker('a', {
    script: (what) => (what === 'QueryCommand open' ? { answers: false } : undefined),
  });
  await sim.pass(25_000);
  await sim.answer(pool.close());
  expect([...sim.work.items.keys()].filter((key) => key.includes('#worker#'))).toEqual([]);
});

const plainTasks = (length: number) => Array.from({ length }, () => ({ payload: { isPlain: true } }));
const tasksIn = ({ work }: WorkforceSimulation) => [...work.items.values()].filter(({ sk }) => sk!.S === 'task').length;

test('a list with one invalid task submits none, wherever that task is', async () => {
  const sim = new WorkforceSimulation(1);
  const { pool } = sim.addWorker('a');
  const scattered = pool.scatter([...plainTasks(5_000), { payload: 'x'.repeat(9_000) }]);
  const message = expect.stringContaining('Task 5000 of the list');
  await expect(sim.answer(scattered)).rejects.toMatchObject({ code: 'RecordTooLarge', message });
  await sim.pass(5_000);
  expect(tasksIn(sim)).toBe(0);
});

/** Makes the table accept only the first statements of each batch, and respond to the rest with `others`. */
function takeOnly({ work }: WorkforceSimulation, max: number, others: object | undefined): void {
  const serve = work.serve.bind(work);
  work.serve = (command) => {
    const { Statements } = command.input as { Statements?: BatchStatementRequest[] };
    if (Statements === undefined) return serve(command);
    const taken = new BatchExecuteStatementCommand({ Statements: Statements.slice(0, max) });
    const { Responses } = serve(taken) as { Responses: object[] };
    return { Responses: [...Responses, ...Statements.slice(max).flatMap(() => others ?? [])] };
  };
}

const THROTTLED = { Error: { Code: 'ThrottlingError', Message: 'Throughput exceeds the current capacity' } };

test.each([
  ['throttles', THROTTLED],
  ['omits the responses to', undefined],
])('all tasks are stored by a table that %s most of each batch', async (_, others) => {
  const sim = new WorkforceSimulation(1);
  takeOnly(sim, 2, others);
  await sim.answer(sim.addWorker('a').pool.scatter(plainTasks(60)));
  expect(tasksIn(sim)).toBe(60);
});

test.each([false, true])(
  'a scatter completes on a table that accepts five tasks a second (ordered: %s)',
  async (ordered) => {
    const sim = new WorkforceSimulation(1);
    const node = sim.addWorker('a');
    let freeAt = 0;
    const takes = () => {
      if (sim.world.now < freeAt) return false;
      freeAt = sim.world.now + 200;
      return true;
    };
    const serve = sim.work.serve.bind(sim.work);
    sim.work.serve = (command) => {
      const { Statements, TransactItems } = command.input as {
        Statements?: BatchStatementRequest[];
        TransactItems?: [];
      };
      if (TransactItems && !takes()) throw Object.assign(new Error('Too many'), { name: 'ThrottlingException' });
      if (Statements === undefined) return serve(command);
      const answerTo = (one: BatchStatementRequest) =>
        (serve(new BatchExecuteStatementCommand({ Statements: [one] })) as { Responses: object[] }).Responses;
      return { Responses: Statements.flatMap((one) => (takes() ? answerTo(one) : THROTTLED)) };
    };
    await sim.answer(node.pool.scatter(plainTasks(200).map((task, n) => ({ ...task, ordered, group: `g${n % 50}` }))));
    expect(tasksIn(sim)).toBe(200);
  },
);

test('a scatter gives up on a table that accepts nothing, and sends nothing afterwards', async () => {
  const sim = new WorkforceSimulation(1);
  takeOnly(sim, 0, THROTTLED);
  const node = sim.addWorker('a');
  await expect(sim.answer(node.pool.scatter(plainTasks(500)))).rejects.toMatchObject({ code: 'RequestFailed' });
  const sent: string[] = [];
  node.script = optional((what) => void sent.push(what));
  await sim.pass(30_000);
  expect(sent.filter((what) => what.startsWith('BatchExecuteStatement'))).toEqual([]);
});

test.each(['ThrottlingError', 'ProvisionedThroughputExceeded', 'RequestLimitExceeded'])(
  'a statement that fails with %s counts as throttled',
  async (Code) => {
    const sim = new WorkforceSimulation(1);
    takeOnly(sim, 0, { Error: { ...THROTTLED.Error, Code } });
    const scattered = sim.answer(sim.addWorker('a').pool.scatter(plainTasks(5)));
    await expect(scattered).rejects.toSatisfy(isThrottled);
  },
);

test('running tasks in one lane do not enlarge the queries of other lanes', async () => {
  const sim = new WorkforceSimulation(1);
  const { pool } = sim.addWorker('a', { concurrency: 20 });
  const serve = sim.work.serve.bind(sim.work);
  const limits = new Map<string, number>();
  sim.work.serve = (command) => {
    const { IndexName, Limit, ExpressionAttributeValues } = command.input as QueryInput;
    if (IndexName !== undefined) limits.set(ExpressionAttributeValues![':lane']!.S!, Limit!);
    return serve(command);
  };
  await sim.answer(pool.scatter(keysOfOneLane('t', 10).map((key) => ({ key, payload: { takesMs: 60_000 } }))));
  await sim.until('all run', () => sim.runs.size === 10);
  await sim.pass(3_000);
  expect([...limits.values()].sort()).toEqual([...Array(LANES - 1).fill(20), 30]);
});

test('many submitters to one ordered group do not livelock', async () => {
  const sim = new WorkforceSimulation(1);
  let transactions = 0;
  const script = optional((what: string) => {
    if (what.startsWith('TransactWriteItems')) transactions += 1;
    return undefined;
  });
  const hands = [...'abcdefghijkl'].map((id) => sim.addWorker(id, { script }));
  const ofHand = () => plainTasks(10).map((task) => ({ ...task, group: 'g', ordered: true }));
  await sim.answer(Promise.all(hands.map(({ pool }) => pool.scatter(ofHand()))));
  expect(transactions / tasksIn(sim)).toBeLessThan(3); // each attempt costs six write units, even if it is refused
});

test('urgent tasks that share a lane all start before the others', async () => {
  const sim = new WorkforceSimulation(1);
  const node = sim.addWorker('a');
  await sim.until('it works', () => node.worker !== undefined);
  await sim.answer(node.worker!.close());
  const urgent = keysOfOneLane('urgent', 40).map((key) => ({ key, payload: { isPlain: true }, priority: 1 as const }));
  await sim.answer(node.pool.scatter([...plainTasks(100), ...urgent]));
  await sim.pass(1_000);
  void sim.startWorker(node);
  await sim.until('all have started', () => sim.runs.size === 140);
  // Three are claimed at a time, and their responses may be reordered.
  expect([...sim.runs.keys()].findLastIndex((key) => key.startsWith('urgent'))).toBeLessThan(43);
});

test('tasks that have had losses hold up neither each other nor new tasks', async () => {
  const sim = new WorkforceSimulation(1);
  const node = sim.addWorker('a', { concurrency: 6 });
  const submitAfterDeaths = async (key: string, deaths: number, takesMs: number) => {
    await sim.answer(node.pool.submit({ takesMs }, { key, delayMs: 1_000 }));
    Object.assign(sim.work.items.get(`task#shop#work#${key} task`)!, { claims: { N: `${deaths}` } });
    await sim.pass(5_000);
  };
  await submitAfterDeaths('healthy', 0, 120_000);
  await submitAfterDeaths('suspect', 2, 30_000);
  await submitAfterDeaths('another', 3, 20_000);
  await submitAfterDeaths('last try', 4, 20_000);
  await submitAfterDeaths('further try', 7, 20_000);
  await submitAfterDeaths('short', 0, 10);
  expect([...sim.runs.keys()]).toEqual(['healthy', 'suspect', 'another', 'last try', 'further try', 'short']);
});

test("a crashed worker's task restarts within lease + 1.5 s", async () => {
  const lateSeeds: number[] = [];
  for (let seed = 1; seed <= 40; seed += 1) {
    const sim = new WorkforceSimulation(seed);
    const outOfStep = () => sim.pass(sim.world.random.between(0, 3_000));
    for (const id of 'abc') {
      sim.addWorker(id, { concurrency: 20 });
      await outOfStep();
    }
    await sim.until('all have lanes', () => sim.isOwned() && sim.workers.every((one) => one.worker?.lanes.length));
    for (let n = 0; n < 20; n += 1) void sim.submit(sim.workers[2]!, `t${n}`, { takesMs: 60_000 }); // it runs its own
    await sim.until('all run', () => sim.runs.size === 20);
    await outOfStep();
    const killedAt = sim.world.now;
    sim.kill(sim.workers[2]!);
    await sim.until('one restarts', () => [...sim.runs.values()].includes(2));
    if (sim.world.now - killedAt > LEASE_MS + 1_500) lateSeeds.push(seed);
  }
  expect(lateSeeds).toEqual([]);
});

/** How often this worker reads the plan in this many seconds. */
async function readsOfPlan(sim: WorkforceSimulation, node: WorkerProcess, seconds: number): Promise<number> {
  let reads = 0;
  node.script = optional((what) => {
    if (what === 'GetItemCommand plan') reads += 1;
    return undefined;
  });
  await sim.pass(seconds * 1_000);
  return reads;
}

const isExpiring = ({ work }: WorkforceSimulation) => work.items.get('cluster#shop pool#work#plan')!.expiring!.BOOL;

test.each(['the unresponsive worker stays dead', 'the assigner crashes too'])(
  'workers poll the plan faster while a lease is expiring, and normally afterwards: %s',
  async (how) => {
    const [sim, leader, reader, silent] = await workforceOf(4, OWNS);
    expect(await readsOfPlan(sim, reader!, 30)).toBeLessThanOrEqual(30);
    sim.kill(silent!);
    await sim.until('the plan is marked as expiring', () => isExpiring(sim) === true);
    if (how === 'the assigner crashes too') sim.kill(leader!);
    expect(await readsOfPlan(sim, reader!, 4)).toBeGreaterThan(4);
    await sim.pass(6 * LEASE_MS);
    expect(sim.isOwned()).toBe(true);
    expect(await readsOfPlan(sim, reader!, 30)).toBeLessThanOrEqual(30);
  },
);

test('in a pool of more than fifty workers, a crash adds no reads of the plan', async () => {
  const sim = new WorkforceSimulation(1);
  sim.lanes = 51;
  for (let n = 0; n < 51; n += 1) sim.addWorker(`w${n}`, OWNS);
  await sim.until('all have a lane', () => sim.workers.every(({ owned }) => owned.size === 1));
  const [reader, silent] = sim.workers.slice(-2);
  sim.kill(silent!);
  expect(await readsOfPlan(sim, reader!, 15)).toBeLessThanOrEqual(16);
  expect(sim.isOwned()).toBe(true);
});

test('a worker restarted under its id takes no lane from the others', async () => {
  for (let delayMs = 0; delayMs < 1_000; delayMs += 200) {
    const [sim, ...hands] = await workforceOf(3, OWNS);
    const before = hands.slice(0, 2).map(({ owned }) => [...owned]);
    sim.kill(hands[2]!);
    await sim.pass(delayMs);
    const restarted = sim.addWorker('c', OWNS);
    await sim.until('it has a lane', () => {
      for (const [n, lanes] of before.entries()) expect([...hands[n]!.owned]).toEqual(expect.arrayContaining(lanes));
      return restarted.owned.size > 0;
    });
  }
});
