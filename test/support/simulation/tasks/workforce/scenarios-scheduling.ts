/** Scenarios in which tasks must not wait, and must not be aborted, whatever happens to their lanes. */
import { TenureError } from '../../../../../lib/base/errors.js';
import { Due } from '../../../../../lib/tasks/workforce/store/due.js';
import { must, scenario } from '../cluster/scenarios.js';
import { LEASE_MS } from '../cluster/table.js';
import { done, keysOfOneLane, OWNS, workforceOf } from './setup.js';
import { LANES, type TaskScript, type WorkerProcess, type WorkforceSimulation } from './simulation.js';

const HOUR_MS = 3_600_000;
/** The doorbell is read at the next poll, and a lane's owner has one more poll to take its task. */
const PROMPT_MS = 3_000;

const tasksOf = (prefix: string, count: number, script: TaskScript = {}) =>
  Array.from({ length: count }, (_, n) => [`${prefix}${n}`, script] as const);

const started = (sim: WorkforceSimulation, prefix: string) =>
  [...sim.runs.keys()].filter((key) => key.startsWith(prefix)).length;

const runnerOf = (sim: WorkforceSimulation, key: string) =>
  sim.workers.find(({ membership }) => sim.task(key).worker?.startsWith(membership!.incarnation))!;

/** A process that only submits. */
async function submitter(sim: WorkforceSimulation): Promise<WorkerProcess> {
  const node = sim.addWorker('submitter', { does: 'nothing' });
  await sim.until('it has joined', () => node.membership !== undefined);
  return node;
}

function mustBeUndisturbed(sim: WorkforceSimulation): void {
  must(
    'no task was aborted or restarted',
    sim.aborted.size === 0 && [...sim.runs.values()].every((runs) => runs === 1),
  );
}

export const SCHEDULING = [
  scenario('the last worker with a free slot takes the tasks of every lane', async () => {
    const [sim] = await workforceOf(4, { concurrency: 1 });
    const client = await submitter(sim);
    void sim.scatter(client, tasksOf('long', 3, { takesMs: HOUR_MS }));
    await sim.until('the long tasks start', () => started(sim, 'long') === 3, 2 * PROMPT_MS);
    await sim.pass(10 * LEASE_MS);
    void sim.scatter(client, tasksOf('short', 20));
    await sim.until('no short task waits', () => started(sim, 'short') === 20, 2 * PROMPT_MS);
  }),

  scenario('an urgent task in the lane of a busy worker starts before a backlog elsewhere', async () => {
    const [sim] = await workforceOf(2, { concurrency: 1 });
    const client = await submitter(sim);
    void sim.submit(client, 'long', { takesMs: HOUR_MS });
    await sim.until('it runs', () => sim.runs.has('long'));
    void sim.scatter(client, tasksOf('backlog', 200, { takesMs: 3_000 }));
    await sim.pass(LEASE_MS);
    const before = started(sim, 'backlog');
    void client.pool.scatter(tasksOf('urgent', 10).map(([key, payload]) => ({ key, payload, priority: 1 })));
    await sim.until('all urgent tasks start', () => started(sim, 'urgent') === 10, LEASE_MS);
    must('at most one task overtook them', started(sim, 'backlog') <= before + 1);
  }),

  scenario('workers that outnumber the lanes share a backlog', async () => {
    const [sim] = await workforceOf(LANES, { concurrency: 2 });
    for (let n = 0; n < LANES + 2; n += 1) sim.addWorker(`spare-${n}`, { concurrency: 2 });
    const client = await submitter(sim);
    await sim.pass(LEASE_MS);
    const payload = { takesMs: 200, isPlain: true };
    const keys = await sim.answer(client.pool.scatter(Array(600).fill({ payload, group: 'one' })));
    await sim.until('all are done', () => keys.every((key) => sim.task(key).state === 'done'));
    const runners = keys.map((key) => runnerOf(sim, key));
    const shares = sim.workers.slice(0, -1).map((worker) => runners.filter((one) => one === worker).length);
    must(`each has run half of its share: ${shares}`, Math.min(...shares) >= 600 / shares.length / 2);
  }),

  scenario('two workers share a backlog that is all in one lane', async () => {
    const [sim, a] = await workforceOf(2, { concurrency: 10 });
    const keys = keysOfOneLane('t', 600);
    void sim.scatter(
      await submitter(sim),
      keys.map((key) => [key, { takesMs: 150, isPlain: true }]),
    );
    await sim.until('all are done', () => sim.isDone());
    const share = keys.filter((key) => runnerOf(sim, key) === a).length / keys.length;
    must(`each has run a quarter: ${share}`, share > 0.25 && share < 0.75);
  }),

  scenario('tasks with maxDeaths losses restart apart, within four leases', async () => {
    const [sim, a] = await workforceOf(1, { concurrency: 20 });
    await sim.answer(a!.pool.scatter(Array(20).fill({ payload: { takesMs: 3_000, isPlain: true }, maxDeaths: 3 })));
    const withRuns = (count: number) => [...sim.runs.values()].filter((runs) => runs === count).length;
    for (let runs = 1; runs <= 3; runs += 1) {
      await sim.until('the first starts', () => withRuns(runs) > 0, 5 * LEASE_MS);
      await sim.until('with fewer losses, all start together', () => withRuns(runs) === 20, PROMPT_MS);
      sim.kill(sim.workers.at(-1)!);
      sim.addWorker(`w${runs}`, { concurrency: 20 });
    }
    const restarts = () => withRuns(4);
    await sim.until('the first restarts', () => restarts() > 0, 5 * LEASE_MS);
    await sim.pass(LEASE_MS);
    must('they do not restart together', restarts() < 15);
    await sim.until('none waits for more than four leases', () => restarts() === 20, 3 * LEASE_MS + PROMPT_MS);
  }),

  scenario('a retry is taken by a free worker, although its own is busy', async () => {
    const [sim, a] = await workforceOf(1, { concurrency: 1 });
    const [key] = keysOfOneLane('fails', 1);
    void sim.submit(a!, key!, { fails: 1, takesMs: 8 * LEASE_MS });
    await sim.until('it runs', () => sim.runs.has(key!));
    sim.addWorker('b', { concurrency: 1 });
    await sim.until('it fails', () => sim.task(key!).tries === '1', 9 * LEASE_MS);
    void sim.submit(a!, 'long', { takesMs: HOUR_MS });
    await sim.until('it starts again', () => sim.runs.get(key!) === 2, 2 * PROMPT_MS);
  }),

  scenario('workers join and close beside long tasks', async () => {
    const [sim, a] = await workforceOf(1, { concurrency: 10 });
    void sim.scatter(a!, tasksOf('long', 10, { takesMs: 12 * LEASE_MS }));
    await sim.until('all run', () => sim.runs.size === 10);
    const b = sim.addWorker('b');
    await sim.until('b has its share', () => b.worker?.lanes.length === 2, LEASE_MS);
    await sim.pass(2 * LEASE_MS);
    void a!.worker!.close();
    void sim.scatter(b, tasksOf('short', 20));
    await sim.until('a closing worker holds back no task', () => started(sim, 'short') === 20, 2 * PROMPT_MS);
    await done(sim);
    mustBeUndisturbed(sim);
  }),

  scenario('a superseded worker keeps its tasks for as long as it may be unaware', async () => {
    const [sim, , b] = await workforceOf(2);
    await sim.pass(PROMPT_MS);
    void sim.submit(b!, 't', { takesMs: 3 * LEASE_MS });
    await sim.until('b runs it', () => sim.runs.has('t') && runnerOf(sim, 't') === b);
    Object.assign(b!.link, { sends: false, hears: false });
    sim.addWorker('b');
    await done(sim);
  }),

  scenario("another worker's death does not fence off a running task", async () => {
    const [sim, a, b] = await workforceOf(2, { concurrency: 1 });
    let tokens: (() => number) | undefined;
    await sim.answer(a!.worker!.close());
    a!.worker = a!.pool.work(a!.membership!, ({ fence }) => {
      tokens ??= () => fence.token;
      return new Promise(() => {});
    });
    await sim.until('a works again', () => a!.worker!.lanes.length > 0);
    void a!.pool.submit({});
    await sim.until('a runs it', () => tokens !== undefined);
    void sim.submit(b!, 'lost', { takesMs: HOUR_MS });
    await sim.until('b runs one', () => sim.runs.has('lost'));
    const before = Number(sim.task('lost').token);
    sim.kill(b!);
    await sim.until('it is taken over', () => Number(sim.task('lost').token) > before, 2 * LEASE_MS);
    await sim.until("the running task has the pool's token", () => tokens!() === Number(sim.task('lost').token), 1_000);
  }),

  scenario('a hung task costs one slot, also after an outage', async () => {
    const [sim, a] = await workforceOf(1, { concurrency: 2 });
    void sim.submit(a!, 'hangs', { takesMs: HOUR_MS, isStubborn: true });
    await sim.until('it runs', () => sim.runs.has('hangs'));
    for (let outage = 0; outage < 2; outage += 1) {
      Object.assign(a!.link, { sends: false, hears: false });
      await sim.pass(1.5 * LEASE_MS);
      Object.assign(a!.link, { sends: true, hears: true });
      void sim.scatter(a!, tasksOf(`after ${outage} `, 20));
      await sim.until('the other slot works', () => started(sim, `after ${outage}`) === 20, 4 * LEASE_MS);
    }
    must('it did not start again beside itself', sim.runs.get('hangs') === 1);
  }),

  scenario('hung work on one shard costs one lane, also after an outage', async () => {
    const [sim, a] = await workforceOf(1, { ...OWNS, stopsAfterMs: (lane) => (lane === 0 ? HOUR_MS : 200) });
    Object.assign(a!.link, { sends: false, hears: false });
    await sim.until('the others have stopped', () => a!.owned.size === 1, 2 * LEASE_MS);
    Object.assign(a!.link, { sends: true, hears: true });
    await sim.until('the others run again', () => a!.owned.size === LANES, 5 * LEASE_MS);
  }),

  scenario('tasks that two unrelated crashes interrupted hold back no others', async () => {
    const [sim, first] = await workforceOf(1, { concurrency: 10 });
    void sim.scatter(first!, tasksOf('long', 4, { takesMs: HOUR_MS }));
    for (const runs of [1, 2, 3]) {
      await sim.until('all run', () => started(sim, 'long') === 4 && [...sim.runs.values()].every((n) => n === runs));
      if (runs === 3) break;
      sim.kill(sim.workers.at(-1)!);
      sim.addWorker('a', { concurrency: 10 });
    }
    void sim.scatter(sim.workers.at(-1)!, tasksOf('short', 20));
    await sim.until('no short task waits', () => started(sim, 'short') === 20, PROMPT_MS);
  }),

  scenario('a process in a crash loop takes no lanes after its first crash', async () => {
    const [sim, a, b] = await workforceOf(2, OWNS);
    await sim.pass(2 * LEASE_MS);
    const crashLoop = async (times: number, check = () => {}) => {
      for (let n = 0; n < times; n += 1) {
        const node = sim.addWorker(`crashes-${sim.workers.length}`, OWNS);
        await sim.pass(0.4 * LEASE_MS);
        check();
        sim.kill(node);
        await sim.pass(0.2 * LEASE_MS);
      }
    };
    await crashLoop(8);
    await crashLoop(8, () => must('the healthy workers keep all lanes', a!.owned.size + b!.owned.size === LANES));
    const healthy = sim.addWorker('healthy', OWNS);
    await sim.until('a worker that lasts gets its share', () => healthy.owned.size > 0, 3 * LEASE_MS);
  }),

  scenario('the tasks in the lanes of a crashed worker do not wait for its lease', async () => {
    const [sim, , b] = await workforceOf(2);
    const client = await submitter(sim);
    sim.kill(b!);
    void sim.scatter(client, tasksOf('t', 20));
    await sim.until('all start', () => sim.runs.size === 20, PROMPT_MS);
  }),

  scenario('a task is found although the doorbell did not ring', async () => {
    const [sim] = await workforceOf(2);
    const client = await submitter(sim);
    await sim.pass(10 * LEASE_MS);
    client.script = (what) => (what.endsWith('doorbell') ? { answers: false } : undefined);
    void sim.submit(client, 't');
    await sim.until('it starts', () => sim.runs.has('t'), 32_000);
  }),

  scenario('a task that another process cancels is aborted', async () => {
    const [sim] = await workforceOf(1);
    const client = await submitter(sim);
    void sim.submit(client, 't', { takesMs: HOUR_MS });
    await sim.until('it runs', () => sim.runs.has('t'));
    void client.pool.cancel('t');
    await sim.until('its signal aborts', () => sim.aborted.has('t'), PROMPT_MS);
  }),

  scenario("a new worker's claim is seen before the plan that lists it", async () => {
    const [sim, a] = await workforceOf(1);
    const b = sim.addWorker('b', { concurrency: 20 });
    // a polls the plan no more, but reads it when it must decide about a claim.
    let reads = 0;
    a!.script = (what) => (what === 'GetItemCommand plan' && ++reads === 1 ? 'hangs' : undefined);
    await sim.until('b takes tasks', () =>
      sim.work.items.get('cluster#shop pool#work#plan')!.claimants!.S!.includes(b.membership?.incarnation ?? '?'),
    );
    await sim.pass(3_000);
    for (let n = 0; n < 10; n += 1) void sim.submit(b, `t${n}`, { takesMs: 4_000 });
    await sim.until('all are done', () => sim.isDone());
    must('b ran them', runnerOf(sim, 't0') === b);
    mustBeUndisturbed(sim);
  }),

  scenario('a group waits for a cancelled handler, also for a worker with a stale index', async () => {
    for (let takesMs = 200; takesMs < 2_000; takesMs += 300) {
      const [sim, a] = await workforceOf(3);
      sim.lagMs = 1_500;
      const script = { group: 'g', isStubborn: true };
      void sim.scatter(a!, [
        ['k0', { ...script, takesMs }],
        ['k1', { ...script, takesMs: LEASE_MS }],
        ['k2', script],
      ]);
      await sim.until('k1 runs', () => sim.runs.has('k1'));
      void a!.pool.cancel('k1');
      await sim.pass(0.8 * LEASE_MS);
      must('k2 waits', !sim.runs.has('k2'));
      await done(sim);
    }
  }),

  scenario('a false hint names a running task in another lane', async () => {
    const [sim, a] = await workforceOf(1);
    void sim.submit(a!, 't', { takesMs: 5_000 });
    await sim.until('it runs', () => sim.runs.has('t'));
    for (const worker of a!.pool.context.waker.local) {
      for (let lane = 0; lane < LANES; lane += 1) worker.offer({ lane, due: new Due(sim.task('t').due!) });
    }
    await done(sim);
    mustBeUndisturbed(sim);
  }),

  scenario('a worker that may not claim does not try the whole backlog', async () => {
    const [sim, a] = await workforceOf(1);
    let claims = 0;
    a!.pool.context.tasks.claim = async () => {
      claims += 1;
      throw new TenureError('AccessDenied', 'denied');
    };
    void sim.scatter(a!, tasksOf('t', 200));
    await sim.pass(LEASE_MS);
    must(`each slot tries about once in ten polls, not ${claims} in all`, claims > 0 && claims <= 6);
  }),

  scenario('a duplicated claim lands after its task was handed back', async () => {
    const [sim, a] = await workforceOf(1);
    const serve = sim.work.serve.bind(sim.work);
    let claim: Parameters<typeof serve>[0] | undefined;
    sim.work.serve = (command) => {
      if (JSON.stringify(command.input).includes('#claims = #claims +')) claim ??= command;
      return serve(command);
    };
    void sim.submit(a!, 't', { takesMs: HOUR_MS });
    await sim.until('it runs', () => sim.runs.has('t'));
    await sim.answer(a!.worker!.close({ graceMs: 0 }));
    try {
      serve(claim!);
    } catch {}
    must('the claim is refused', sim.task('t').attempt === undefined);
  }),
];
