/**
 * Directed scenarios of ordered groups. The simulation itself checks that no task starts before its predecessors have
 * ended.
 */
import { must, scenario } from '../cluster/scenarios.js';
import { LEASE_MS } from '../cluster/table.js';
import { done, workforceOf } from './setup.js';
import type { TaskScript, WorkerProcess, WorkforceSimulation } from './simulation.js';

const IN_GROUP = { group: 'g', isPlain: true };
const APPEND = 'TransactWriteItemsCommand pool';
const MOVE = 'UpdateItemCommand group';

const itemOf = (name: string) => `task#shop#work#${name}`;
const tasksOf = (keys: Iterable<string>, extra: TaskScript = {}) =>
  [...keys].map((key) => [key, { ...IN_GROUP, ...extra }] as const);
const numbered = (length: number) => Array.from({ length }, (_, n) => `t${length - n}`);
const startOrder = (sim: WorkforceSimulation) => [...sim.runs.keys()].join('');

/** Delays the next such request by four seconds. Resolves once it is in flight. */
function delayNext(sim: WorkforceSimulation, node: WorkerProcess, request: string): Promise<unknown> {
  let isSent = false;
  sim.requestTimeoutMs = 5_000;
  node.script = (what) => {
    if (what !== request || isSent) return undefined;
    isSent = true;
    return { landsAfterMs: 4_000, answers: true };
  };
  return sim.until(`${request} is sent`, () => isSent);
}

export const GROUPS = [
  scenario('ordered tasks run in submission order, regardless of clocks, keys and failures', async () => {
    const [sim, a, b] = await workforceOf(2);
    b!.machine.stepWall(-3_600_000);
    void sim.submit(a!, 'z', { ...IN_GROUP, fails: 2 });
    void sim.submit(a!, 'y', { ...IN_GROUP, fails: 99 });
    void sim.submit(a!, 'x', { group: 'g', pays: true }).then(() => sim.scatter(b!, tasksOf(numbered(60))));
    await done(sim);
    must('in order', startOrder(sim) === `zyx${numbered(60).join('')}`);
    const items = [...sim.work.items.values()].filter(
      ({ pk, sk }) => pk!.S!.startsWith('task#') && sk!.S !== 'doorbell',
    );
    must(
      'every item has a TTL and has left its lane',
      items.every(
        ({ expiresAt, lane, state }) =>
          expiresAt && lane?.S === (state?.S === 'failed' ? 'lane#shop#work#failed' : undefined),
      ),
    );
  }),

  scenario('a task is added while its group leaves the index', async () => {
    const [sim, a] = await workforceOf(1);
    void sim.submit(a!, 'x', IN_GROUP);
    await delayNext(sim, a!, MOVE);
    void sim.submit(a!, 'y', IN_GROUP);
    await done(sim);
  }),

  scenario('a group leaves the index while a task is added', async () => {
    const [sim, a] = await workforceOf(1);
    void sim.submit(a!, 'x', { ...IN_GROUP, takesMs: 2_000 });
    await sim.until('x runs', () => sim.runs.has('x'));
    void sim.submit(a!, 'y', IN_GROUP);
    await delayNext(sim, a!, APPEND);
    await done(sim);
  }),

  scenario('a worker crashes between ending a task and advancing its group', async () => {
    const [sim, a] = await workforceOf(1);
    let isAdvancing = false;
    a!.script = (what) => {
      if (what !== MOVE) return undefined;
      isAdvancing = true;
      return 'hangs';
    };
    void sim.scatter(a!, tasksOf('xy', { takesMs: 1_000 }));
    await sim.until('x is done, and its group is not advanced', () => sim.task('x').state === 'done' && isAdvancing);
    sim.kill(a!);
    sim.addWorker('b');
    await done(sim);
  }),

  scenario(
    "a group waits for a cancelled task's handler, and skips cancelled tasks that have not started",
    async () => {
      const [sim, a] = await workforceOf(3);
      void sim.scatter(a!, tasksOf('wxyz', { takesMs: LEASE_MS, isStubborn: true }));
      await sim.until('x runs', () => sim.runs.has('x'), 2 * LEASE_MS);
      for (const key of 'xy') void a!.pool.cancel(key);
      sim.addWorker('d'); // it does not know yet that x is running
      await sim.pass(LEASE_MS / 2);
      must('z waits', startOrder(sim) === 'wx');
      await done(sim);
      must('y is skipped', startOrder(sim) === 'wxz');
    },
  ),

  scenario('a long group yields to other work, and does not wait for the index', async () => {
    const [sim, a] = await workforceOf(1, { concurrency: 1 });
    sim.lagMs = 4_000;
    void sim.scatter(a!, tasksOf(numbered(60), { takesMs: 200 }));
    await sim.until('the group runs', () => sim.runs.size > 0);
    void sim.submit(a!, 'other');
    await sim.until('all are done, in less than a poll each', () => sim.isDone(), 50_000);
    must('the other task was not the last', !startOrder(sim).endsWith('other'));
  }),

  scenario('a failed submission is not overtaken by those queued behind it', async () => {
    const [sim, a] = await workforceOf(1);
    let lost = 0;
    a!.script = (what) => (what === APPEND && lost++ < 5 ? { answers: false } : undefined);
    const submitAll = () => Promise.allSettled([...'xyz'].map((key) => sim.submit(a!, key, IN_GROUP)));
    const [first] = await Promise.all([submitAll(), sim.pass(2 * LEASE_MS)]);
    must(
      'all have failed',
      first.every(({ status }) => status === 'rejected'),
    );
    void submitAll();
    await done(sim);
    must('in order', startOrder(sim) === 'xyz');
  }),

  ...Object.entries({
    'its reply is lost': { landsAfterMs: 0, answers: false },
    'it lands between the single submissions that replace it': { landsAfterMs: 1_050, answers: false },
    'it lands after its tasks have run': { landsAfterMs: 2 * LEASE_MS, answers: false },
    'it is lost': { answers: false },
  }).map(([fate, outcome]) =>
    scenario(`a list's transaction stores each task once and in order if ${fate}`, async () => {
      const [sim, a] = await workforceOf(1);
      let sent = 0;
      a!.script = (what) => (what === APPEND && ++sent === 1 ? outcome : undefined);
      const keys = numbered(30);
      const list = keys.map((key) => ({ key, payload: IN_GROUP, group: 'g', ordered: true }));
      for (const key of keys) sim.submitted.add(key);
      const reports = await sim.answer(a!.pool.submitAll(list));
      await done(sim);
      must(
        'all are reported as created',
        reports.every(({ created }) => created),
      );
      must('in order', startOrder(sim) === keys.join(''));
      must('each has one entry', sim.work.items.get(itemOf('g group'))?.last?.N === '30');
    }),
  ),

  ...['g entry#1', 'g entry#2', 'y task'].map((name) =>
    scenario(`a submission is committed to its group before it is to item "${name}"`, async () => {
      const [sim, a] = await workforceOf(1);
      const { items, uncommitted } = sim.work;
      void sim.submit(a!, 'w', IN_GROUP);
      await done(sim);
      items.delete(itemOf('g group')); // the group has expired, but its first entry remains
      uncommitted.set(itemOf(name), items.get(itemOf(name)));
      void sim.scatter(a!, tasksOf('xyz', { fails: 1 }));
      await sim.pass(4_000);
      uncommitted.clear();
      await done(sim);
    }),
  ),

  scenario('a group skips expired entries and tasks', async () => {
    const [sim, a] = await workforceOf(1);
    void sim.scatter(a!, tasksOf('wxyz', { takesMs: 3_000 }));
    await sim.until('z is there', () => sim.task('z').state === 'open');
    await Promise.all([a!.pool.cancel('x'), a!.pool.cancel('y'), sim.pass(1_000)]);
    for (const name of ['x task', 'g entry#3']) sim.work.items.delete(itemOf(name));
    await sim.until('z is done', () => sim.task('z').state === 'done');
  }),

  scenario('many submissions fail together, and each is retried immediately', async () => {
    const [sim, a] = await workforceOf(1);
    let [lost, failures] = [0, 0];
    a!.script = (what) => (what === APPEND && lost++ < 5 ? { answers: false } : undefined);
    const submit = (key: string): Promise<unknown> =>
      sim.submit(a!, key, IN_GROUP).catch(() => ++failures < 1_000 && submit(key));
    for (const key of numbered(20)) void submit(key);
    await sim.pass(2 * LEASE_MS);
    must(`each fails once: there were ${failures} failures`, failures === 20);
    await done(sim);
    must('in order', startOrder(sim) === numbered(20).join(''));
  }),

  scenario('a submission retries conflicts with other submitters, but not forever', async () => {
    const [sim, a] = await workforceOf(1);
    const failed: string[] = [];
    sim.work.contended.add(itemOf('g group')).add(itemOf('h group'));
    for (const group of 'gh') sim.submit(a!, group, { group }).catch(() => failed.push(group));
    await sim.pass(5_000);
    sim.work.contended.delete(itemOf('g group'));
    await sim.pass(20_000);
    must('one succeeds, and the other gives up', startOrder(sim) === 'g' && failed.join() === 'h');
  }),
];
