/**
 * Directed scenarios of ordered groups. The simulation itself checks that no task starts before its predecessors have
 * ended.
 */
import { must, scenario } from '../cluster/scenarios.js';
import { LEASE_MS } from '../cluster/table.js';
import { crew, done } from './setup.js';
import type { Duty, Hand, WorkWorld } from './simulation.js';

const IN_GROUP = { group: 'g', isPlain: true };
const APPEND = 'TransactWriteItemsCommand pool';
const MOVE = 'UpdateItemCommand group';

const itemOf = (name: string) => `task#shop#work#${name}`;
const tasksOf = (keys: Iterable<string>, duty: Duty = {}) =>
  [...keys].map((key) => [key, { ...IN_GROUP, ...duty }] as const);
const numbered = (length: number) => Array.from({ length }, (_, n) => `t${length - n}`);
const begun = (world: WorkWorld) => [...world.runs.keys()].join('');

/** Delays the next such request by four seconds. Resolves once it is in flight. */
function delayNext(world: WorkWorld, hand: Hand, request: string): Promise<unknown> {
  let isSent = false;
  world.patienceMs = 5_000;
  hand.script = (what) => {
    if (what !== request || isSent) return undefined;
    isSent = true;
    return { landsAfterMs: 4_000, answers: true };
  };
  return world.until(`${request} is sent`, () => isSent);
}

export const GROUPS = [
  scenario('ordered tasks run in submission order, regardless of clocks, keys and failures', async () => {
    const [world, a, b] = await crew(2);
    b!.machine.stepWall(-3_600_000);
    void world.submit(a!, 'z', { ...IN_GROUP, fails: 2 });
    void world.submit(a!, 'y', { ...IN_GROUP, fails: 99 });
    void world.submit(a!, 'x', { group: 'g', pays: true }).then(() => world.scatter(b!, tasksOf(numbered(60))));
    await done(world);
    must('in order', begun(world) === `zyx${numbered(60).join('')}`);
    const items = [...world.work.items.values()].filter(({ pk }) => pk!.S!.startsWith('task#'));
    must(
      'every item has a TTL and has left the index',
      items.every(({ expiresAt, lane }) => expiresAt && !lane),
    );
  }),

  scenario('a task is added while its group leaves the index', async () => {
    const [world, a] = await crew(1);
    void world.submit(a!, 'x', IN_GROUP);
    await delayNext(world, a!, MOVE);
    void world.submit(a!, 'y', IN_GROUP);
    await done(world);
  }),

  scenario('a group leaves the index while a task is added', async () => {
    const [world, a] = await crew(1);
    void world.submit(a!, 'x', { ...IN_GROUP, takesMs: 2_000 });
    await world.until('x runs', () => world.runs.has('x'));
    void world.submit(a!, 'y', IN_GROUP);
    await delayNext(world, a!, APPEND);
    await done(world);
  }),

  scenario('a worker crashes between ending a task and advancing its group', async () => {
    const [world, a] = await crew(1);
    a!.script = (what) => (what === MOVE ? 'hangs' : undefined);
    void world.scatter(a!, tasksOf('xy', { takesMs: 1_000 }));
    await world.until('x is done', () => world.task('x').state === 'done');
    world.kill(a!);
    world.hire('b');
    await done(world);
  }),

  scenario(
    "a group waits for a cancelled task's handler, and skips cancelled tasks that have not started",
    async () => {
      const [world, a] = await crew(1);
      void world.scatter(a!, tasksOf('wxyz', { takesMs: LEASE_MS }));
      await world.until('x runs', () => world.runs.has('x'), 2 * LEASE_MS);
      for (const key of 'xy') void a!.pool.cancel(key);
      await world.pass(LEASE_MS / 2);
      must('z waits', begun(world) === 'wx');
      await done(world);
      must('y is skipped', begun(world) === 'wxz');
    },
  ),

  scenario('a long group yields to other work, and does not wait for the index', async () => {
    const [world, a] = await crew(1, { concurrency: 1 });
    world.lagMs = 4_000;
    void world.scatter(a!, tasksOf(numbered(60), { takesMs: 200 }));
    await world.until('the group runs', () => world.runs.size > 0);
    void world.submit(a!, 'other');
    await world.until('all are done, in less than a poll each', () => world.isDone(), 50_000);
    must('the other task was not the last', !begun(world).endsWith('other'));
  }),

  scenario('a failed submission is not overtaken by those queued behind it', async () => {
    const [world, a] = await crew(1);
    let lost = 0;
    a!.script = (what) => (what === APPEND && lost++ < 5 ? { answers: false } : undefined);
    const submitAll = () => Promise.allSettled([...'xyz'].map((key) => world.submit(a!, key, IN_GROUP)));
    const [first] = await Promise.all([submitAll(), world.pass(2 * LEASE_MS)]);
    must(
      'all have failed',
      first.every(({ status }) => status === 'rejected'),
    );
    void submitAll();
    await done(world);
    must('in order', begun(world) === 'xyz');
  }),

  ...['g entry#1', 'g entry#2', 'y task'].map((name) =>
    scenario(`a submission is committed to its group before it is to item "${name}"`, async () => {
      const [world, a] = await crew(1);
      const { items, uncommitted } = world.work;
      void world.submit(a!, 'w', IN_GROUP);
      await done(world);
      items.delete(itemOf('g group')); // the group has expired, but its first entry remains
      uncommitted.set(itemOf(name), items.get(itemOf(name)));
      void world.scatter(a!, tasksOf('xyz', { fails: 1 }));
      await world.pass(4_000);
      uncommitted.clear();
      await done(world);
    }),
  ),

  scenario('a group skips expired entries and tasks', async () => {
    const [world, a] = await crew(1);
    void world.scatter(a!, tasksOf('wxyz', { takesMs: 3_000 }));
    await world.until('z is there', () => world.task('z').state === 'open');
    await Promise.all([a!.pool.cancel('x'), a!.pool.cancel('y'), world.pass(1_000)]);
    for (const name of ['x task', 'g entry#3']) world.work.items.delete(itemOf(name));
    await world.until('z is done', () => world.task('z').state === 'done');
  }),

  scenario('many submissions fail together, and each is retried immediately', async () => {
    const [world, a] = await crew(1);
    let [lost, failures] = [0, 0];
    a!.script = (what) => (what === APPEND && lost++ < 5 ? { answers: false } : undefined);
    const submit = (key: string): Promise<unknown> =>
      world.submit(a!, key, IN_GROUP).catch(() => ++failures < 1_000 && submit(key));
    for (const key of numbered(20)) void submit(key);
    await world.pass(2 * LEASE_MS);
    must(`each fails once: there were ${failures} failures`, failures === 20);
    await done(world);
    must('in order', begun(world) === numbered(20).join(''));
  }),

  scenario('a submission retries conflicts with other submitters, but not forever', async () => {
    const [world, a] = await crew(1);
    const failed: string[] = [];
    world.work.contended.add(itemOf('g group')).add(itemOf('h group'));
    for (const group of 'gh') world.submit(a!, group, { group }).catch(() => failed.push(group));
    await world.pass(5_000);
    world.work.contended.delete(itemOf('g group'));
    await world.pass(20_000);
    must('one succeeds, and the other gives up', begun(world) === 'g' && failed.join() === 'h');
  }),
];
