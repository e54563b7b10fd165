/** Directed scenarios of failures: explicit retries, results that cannot be stored, and parents of a closing pool. */
import { DeleteItemCommand } from '@aws-sdk/client-dynamodb';
import { sleep } from '../../../../../lib/base/clock.js';
import { must, scenario } from '../cluster/scenarios.js';
import { LEASE_MS } from '../cluster/table.js';
import { done, workforceOf } from './setup.js';
import { TroubledPool } from './troubles.js';

const FAILS = { fails: 99, maxTries: 1 };
const WRITE = 'UpdateItemCommand task';

export const FAILURES = [
  scenario("a pool whose cluster's table is emptied counts its tasks, and runs them under higher tokens", async () => {
    const pool = new TroubledPool(1);
    const { sim } = pool;
    await pool.start('running', { takesMs: 3 * LEASE_MS });
    const token = Number(sim.task('running').token);
    const cutOff = pool.cutOff(pool.living[0]!, 2 * LEASE_MS);
    for (const { pk, sk } of [...sim.work.items.values()].filter(({ sk }) => sk!.S!.startsWith('pool#')))
      sim.work.serve(new DeleteItemCommand({ TableName: 'in-memory', Key: { pk: pk!, sk: sk! } }));
    await cutOff;
    const counts = await sim.answer(sim.workers[0]!.pool.counts());
    must('the waiting task is counted', counts.open === 1);
    await pool.submit('new', {});
    await done(sim);
    must('the token has risen', Number(sim.task('running').token) > token);
  }),

  scenario('an assigner of a replaced table that has written the new plan does not stall the pool', async () => {
    const pool = new TroubledPool(1);
    const { sim } = pool;
    await pool.start('first', {});
    const [key, plan] = [...sim.work.items].find(([key]) => key.endsWith('#plan'))!;
    sim.work.items.set(key, { ...plan, term: { N: '4' } });
    await pool.redeploy(pool.living[0]!);
    await pool.submit('second', {});
    await done(sim);
  }),

  scenario('a retry lands a second time after its task has failed again', async () => {
    const [sim, a] = await workforceOf(1);
    void sim.submit(a!, 'x', FAILS);
    await done(sim);
    let isSent = false;
    a!.script = (what) => {
      if (what !== WRITE || isSent) return undefined;
      isSent = true;
      return { landsAfterMs: 2 * LEASE_MS, answers: false };
    };
    // The first write of a retry is the doorbell's, which has the same name.
    await sim.answer(a!.pool.context.doorbell.ring([...Array(sim.lanes).keys()]));
    isSent = false;
    must('it is retried', await sim.answer(sim.retry(a!, 'x')));
    await done(sim);
    must('it ran twice', sim.runs.get('x') === 2 && sim.task('x').retries === '1');
  }),

  scenario('a retry whose response is lost reports that it applied', async () => {
    const [sim, a] = await workforceOf(1);
    for (const group of [undefined, 'g']) {
      const key = `of-${group}`;
      void sim.submit(a!, key, { ...FAILS, ...(group && { group }) });
      await done(sim);
      let lost = 0;
      a!.script = (what) =>
        [WRITE, 'TransactWriteItemsCommand pool'].includes(what) && lost++ < 2
          ? { landsAfterMs: 1, answers: false }
          : undefined;
      must('it is retried', await sim.answer(sim.retry(a!, key)));
      await done(sim);
      must('it ran twice', sim.runs.get(key) === 2);
    }
  }),

  scenario('a retried task of an ordered group runs after those that were submitted meanwhile', async () => {
    const [sim, a, b] = await workforceOf(2);
    void sim.submit(a!, 'x', { ...FAILS, group: 'g' });
    for (const key of 'yz') void sim.submit(a!, key, { group: 'g', takesMs: 8_000 });
    await sim.until('y is running', () => sim.runs.has('y'));
    void sim.retry(b!, 'x');
    await sim.until('x runs again', () => sim.runs.get('x') === 2, 10 * LEASE_MS);
    must('z has ended', sim.task('z').state === 'done');
    await done(sim);
  }),

  scenario('a dead task is retried, and results of its first run land late', async () => {
    const [sim, a] = await workforceOf(1);
    await sim.answer(a!.worker!.close());
    await sim.answer(sim.submit(a!, 'x', { takesMs: 2_000 }));
    const { tasks } = a!.pool.context;
    const crashes = { claims: { N: '5' }, attempt: { S: 'run-4' }, worker: { S: 'gone.1' } };
    Object.assign(sim.work.items.get('task#shop#work#x task')!, crashes, { alone: crashes.attempt });
    void sim.startWorker(a!);
    await done(sim);
    must('it is dead', sim.task('x').state === 'dead');
    const attempts = ['run-4', sim.task('x').attempt!];
    must('it is retried', (await sim.answer(sim.retryAll(a!, 'dead'))).retried === 1);
    for (const attempt of attempts) {
      const late = await sim.answer(tasks.end('x', attempt, { state: 'done', result: '"late"', expiresAt: 1 }));
      must('the late result is refused', !late.applied);
    }
    await done(sim);
    must('the new run is done', sim.task('x').result === '"done by a"');
  }),

  scenario('a handler returns a value that cannot be stored', async () => {
    const [sim, a] = await workforceOf(1);
    await sim.answer(a!.worker!.close());
    let runs = 0;
    a!.pool.work(a!.membership!, () => BigInt(++runs));
    void sim.submit(a!, 'x');
    await done(sim);
    must('it ran once', runs === 1 && sim.task('x').state === 'done');
  }),

  scenario('the only pool closes while a handler awaits a task that has not started', async () => {
    const [sim, a] = await workforceOf(1);
    const { pool, machine } = a!;
    await sim.answer(a!.worker!.close());
    pool.work(a!.membership!, async () => {
      await sleep(machine.clock, 2_000);
      await sim.submit(a!, 'child');
      await pool.result('child').catch((cause) => Promise.reject(new Error('wrapped', { cause })));
    });
    void sim.submit(a!, 'parent', { maxTries: 1 });
    await sim.until('the parent is running', () => sim.task('parent').worker !== undefined);
    await sim.pass(500);
    let isClosed = false;
    void pool.close().then(() => {
      isClosed = true;
    });
    await sim.until('the pool has closed', () => isClosed, 2 * LEASE_MS);
    const { state, tries, claims } = sim.task('parent');
    must('the parent is handed back', state === 'open' && tries === '0' && claims === '0');
  }),
];
