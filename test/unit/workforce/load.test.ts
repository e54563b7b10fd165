/** A pool under load: many lanes, many callers, or a slow or throttled table. */
import { BatchExecuteStatementCommand, type BatchStatementRequest, type QueryInput } from '@aws-sdk/client-dynamodb';
import { expect, test } from 'vitest';
import { LEASE_MS } from '../../support/simulation/cluster/table.js';
import { crew, OWNS } from '../../support/simulation/workforce/setup.js';
import { type Hand, LANES, WorkWorld } from '../../support/simulation/workforce/simulation.js';

test.each([
  ['tasks', 'QueryCommand open'],
  ['lanes', 'registrar other'],
] as const)('a worker with many lanes limits its concurrent requests: %s', async (does, request) => {
  const world = new WorkWorld(1);
  world.lanes = 100;
  let open = 0;
  const hand = world.hire('a', { does });
  hand.script = (what) => {
    if (what !== request || !hand.worker?.lanes.length) return undefined;
    open += 1;
    return 'hangs';
  };
  await world.until('it sends requests', () => open > 0);
  expect(open).toBeLessThanOrEqual(32);
});

test('concurrent submissions are limited', async () => {
  const world = new WorkWorld(1);
  const hand = world.hire('a');
  let open = 0;
  hand.script = (what) => (what === 'UpdateItemCommand task' && ++open ? 'hangs' : undefined);
  for (let n = 0; n < 100; n += 1) void hand.pool.submit(n);
  await world.until('it submits', () => open > 0);
  expect(open).toBeLessThanOrEqual(64);
});

test('a worker whose query takes longer than a poll still fills its concurrency', async () => {
  const world = new WorkWorld(1);
  const hand = world.hire('a', { concurrency: 3 });
  const { tasks, cluster } = hand.pool.context;
  const due = tasks.due.bind(tasks);
  tasks.due = (...asked) =>
    new Promise<void>((go) => cluster.clock.after(2 * cluster.pollMs, go)).then(() => due(...asked));
  await world.answer(hand.pool.scatter([1, 2, 3].map(() => ({ payload: {} }))));
  await world.until('one has started', () => world.runs.size > 0);
  await world.pass(cluster.pollMs);
  expect(world.runs.size).toBe(3);
});

test('a closed worker leaves no timer, even after a malformed task', async () => {
  const world = new WorkWorld(1);
  const { pool, cluster, machine } = world.hire('a');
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
  await world.answer(pool.submit({}, { key: 'x', delayMs: 1_000 }));
  Object.assign(world.work.items.get('task#shop#work#x task')!, { tries: { S: 'many' } });
  await world.until('it is reported', () => faults > 0);
  await world.answer(pool.close().then(() => cluster.close()));
  rung = 0;
  await world.pass(100_000);
  expect(rung).toBe(0);
});

test('a worker that cannot start writes nothing, even when it is closed', async () => {
  const world = new WorkWorld(1);
  const { pool } = world.hire('a', {
    script: (what) => (what === 'QueryCommand open' ? { answers: false } : undefined),
  });
  await world.pass(25_000);
  await world.answer(pool.close());
  expect([...world.work.items.keys()].filter((key) => key.includes('#worker#'))).toEqual([]);
});

const plainTasks = (length: number) => Array.from({ length }, () => ({ payload: { isPlain: true } }));
const tasksIn = ({ work }: WorkWorld) => [...work.items.values()].filter(({ sk }) => sk!.S === 'task').length;

test('a list with one invalid task submits none, wherever that task is', async () => {
  const world = new WorkWorld(1);
  const { pool } = world.hire('a');
  const scattered = pool.scatter([...plainTasks(5_000), { payload: 'x'.repeat(9_000) }]);
  const message = expect.stringContaining('Task 5000 of the list');
  await expect(world.answer(scattered)).rejects.toMatchObject({ code: 'RecordTooLarge', message });
  await world.pass(5_000);
  expect(tasksIn(world)).toBe(0);
});

/** Makes the table accept only the first statements of each batch, and respond to the rest with `others`. */
function takeOnly({ work }: WorkWorld, most: number, others: object | undefined): void {
  const serve = work.serve.bind(work);
  work.serve = (command) => {
    const { Statements } = command.input as { Statements?: BatchStatementRequest[] };
    if (Statements === undefined) return serve(command);
    const taken = new BatchExecuteStatementCommand({ Statements: Statements.slice(0, most) });
    const { Responses } = serve(taken) as { Responses: object[] };
    return { Responses: [...Responses, ...Statements.slice(most).flatMap(() => others ?? [])] };
  };
}

const THROTTLED = { Error: { Code: 'ThrottlingError', Message: 'Throughput exceeds the current capacity' } };

test.each([
  ['throttles', THROTTLED],
  ['omits the responses to', undefined],
])('all tasks are stored by a table that %s most of each batch', async (_, others) => {
  const world = new WorkWorld(1);
  takeOnly(world, 2, others);
  await world.answer(world.hire('a').pool.scatter(plainTasks(60)));
  expect(tasksIn(world)).toBe(60);
});

test.each([false, true])(
  'a scatter completes on a table that accepts five tasks a second (ordered: %s)',
  async (ordered) => {
    const world = new WorkWorld(1);
    const hand = world.hire('a');
    let freeAt = 0;
    const takes = () => {
      if (world.world.now < freeAt) return false;
      freeAt = world.world.now + 200;
      return true;
    };
    const serve = world.work.serve.bind(world.work);
    world.work.serve = (command) => {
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
    await world.answer(
      hand.pool.scatter(plainTasks(200).map((task, n) => ({ ...task, ordered, group: `g${n % 50}` }))),
    );
    expect(tasksIn(world)).toBe(200);
  },
);

test('a scatter gives up on a table that accepts nothing, and sends nothing afterwards', async () => {
  const world = new WorkWorld(1);
  takeOnly(world, 0, THROTTLED);
  const hand = world.hire('a');
  await expect(world.answer(hand.pool.scatter(plainTasks(500)))).rejects.toMatchObject({ code: 'RequestFailed' });
  const sent: string[] = [];
  hand.script = (what) => void sent.push(what);
  await world.pass(30_000);
  expect(sent.filter((what) => what.startsWith('BatchExecuteStatement'))).toEqual([]);
});

test('running tasks in one lane do not enlarge the queries of other lanes', async () => {
  const world = new WorkWorld(1);
  const { pool } = world.hire('a', { concurrency: 20 });
  const serve = world.work.serve.bind(world.work);
  const limits = new Map<string, number>();
  world.work.serve = (command) => {
    const { IndexName, Limit, ExpressionAttributeValues } = command.input as QueryInput;
    if (IndexName !== undefined) limits.set(ExpressionAttributeValues![':lane']!.S!, Limit!);
    return serve(command);
  };
  await world.answer(pool.scatter(Array(10).fill({ payload: { takesMs: 60_000 }, group: 'one' })));
  await world.until('all run', () => world.runs.size === 10);
  await world.pass(3_000);
  expect([...limits.values()].sort()).toEqual([...Array(LANES - 1).fill(20), 30]);
});

test('many submitters to one ordered group do not livelock', async () => {
  const world = new WorkWorld(1);
  let transactions = 0;
  const script = (what: string) => {
    if (what.startsWith('TransactWriteItems')) transactions += 1;
    return undefined;
  };
  const hands = [...'abcdefghijkl'].map((id) => world.hire(id, { script }));
  const ofHand = () => plainTasks(10).map((task) => ({ ...task, group: 'g', ordered: true }));
  await world.answer(Promise.all(hands.map(({ pool }) => pool.scatter(ofHand()))));
  expect(transactions / tasksIn(world)).toBeLessThan(3); // each attempt costs six write units, even if it is refused
});

test('urgent tasks that share a lane all start before the others', async () => {
  const world = new WorkWorld(1);
  const hand = world.hire('a');
  await world.until('it works', () => hand.worker !== undefined);
  await world.answer(hand.worker!.close());
  const urgent = plainTasks(40).map((task, n) => ({ ...task, key: `urgent-${n}`, group: 'one', priority: 1 as const }));
  await world.answer(hand.pool.scatter([...plainTasks(100), ...urgent]));
  await world.pass(1_000);
  void world.employ(hand);
  await world.until('all have started', () => world.runs.size === 140);
  // Three are claimed at a time, and their responses may be reordered.
  expect([...world.runs.keys()].findLastIndex((key) => key.startsWith('urgent'))).toBeLessThan(43);
});

test('a suspect task is not claimed alongside others, whose crashes would count against it', async () => {
  const world = new WorkWorld(1);
  const hand = world.hire('a');
  await world.answer(world.submit(hand, 'long', { takesMs: 20_000 }));
  await world.until('one runs', () => world.runs.has('long'));
  await world.answer(hand.pool.submit({}, { key: 'suspect', delayMs: 1_000 }));
  Object.assign(world.work.items.get('task#shop#work#suspect task')!, { claims: { N: '2' } });
  await world.pass(10_000);
  expect(world.task('suspect')).toMatchObject({ token: '0', claims: '2' });
  await world.until('it is done', () => world.task('suspect').state === 'done');
});

test("a crashed worker's task restarts within lease + 1.5 s", async () => {
  const lateSeeds: number[] = [];
  for (let seed = 1; seed <= 40; seed += 1) {
    const world = new WorkWorld(seed);
    const outOfStep = () => world.pass(world.world.random.between(0, 3_000));
    for (const id of 'abc') {
      world.hire(id, { concurrency: 20 });
      await outOfStep();
    }
    await world.until('all have lanes', () => world.isOwned() && world.hands.every((one) => one.worker?.lanes.length));
    const tasks = Array.from({ length: 20 }, (_, n) => ({ key: `t${n}`, payload: { takesMs: 60_000 } })); // some in each lane
    await world.answer(world.hands[0]!.pool.scatter(tasks));
    await world.until('all run', () => world.runs.size === 20);
    await outOfStep();
    const killedAt = world.world.now;
    world.kill(world.hands[2]!);
    await world.until('one restarts', () => [...world.runs.values()].includes(2));
    if (world.world.now - killedAt > LEASE_MS + 1_500) lateSeeds.push(seed);
  }
  expect(lateSeeds).toEqual([]);
});

/** How often this worker reads the plan in this many seconds. */
async function readsOfPlan(world: WorkWorld, hand: Hand, seconds: number): Promise<number> {
  let reads = 0;
  hand.script = (what) => {
    if (what === 'GetItemCommand plan') reads += 1;
    return undefined;
  };
  await world.pass(seconds * 1_000);
  return reads;
}

const isExpiring = ({ work }: WorkWorld) => work.items.get('cluster#shop pool#work#plan')!.expiring!.BOOL;

test.each(['the unresponsive worker stays dead', 'the assigner crashes too'])(
  'workers poll the plan faster while a lease is expiring, and normally afterwards: %s',
  async (how) => {
    const [world, leader, reader, silent] = await crew(4, OWNS);
    expect(await readsOfPlan(world, reader!, 30)).toBeLessThanOrEqual(30);
    world.kill(silent!);
    await world.until('the plan is marked as expiring', () => isExpiring(world) === true);
    if (how === 'the assigner crashes too') world.kill(leader!);
    expect(await readsOfPlan(world, reader!, 4)).toBeGreaterThan(4);
    await world.pass(6 * LEASE_MS);
    expect(world.isOwned()).toBe(true);
    expect(await readsOfPlan(world, reader!, 30)).toBeLessThanOrEqual(30);
  },
);

test('in a pool of more than fifty workers, a crash adds no reads of the plan', async () => {
  const world = new WorkWorld(1);
  world.lanes = 51;
  for (let n = 0; n < 51; n += 1) world.hire(`w${n}`, OWNS);
  await world.until('all have a lane', () => world.hands.every(({ owned }) => owned.size === 1));
  const [reader, silent] = world.hands.slice(-2);
  world.kill(silent!);
  expect(await readsOfPlan(world, reader!, 15)).toBeLessThanOrEqual(16);
  expect(world.isOwned()).toBe(true);
});

test('a worker restarted under its id takes no lane from the others', async () => {
  for (let delayMs = 0; delayMs < 1_000; delayMs += 200) {
    const [world, ...hands] = await crew(3, OWNS);
    const before = hands.slice(0, 2).map(({ owned }) => [...owned]);
    world.kill(hands[2]!);
    await world.pass(delayMs);
    const restarted = world.hire('c', OWNS);
    await world.until('it has a lane', () => {
      for (const [n, lanes] of before.entries()) expect([...hands[n]!.owned]).toEqual(expect.arrayContaining(lanes));
      return restarted.owned.size > 0;
    });
  }
});
