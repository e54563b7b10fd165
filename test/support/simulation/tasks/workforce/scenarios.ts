/**
 * Directed scenarios of a workforce. Each injects a specific fault and returns the violations it finds. Every mutant of
 * the workforce must fail one of them (`npm run mutants`).
 */

import { NO_FAULT } from '../../../required-faults.js';
import type { Scenario } from '../../election/directed.js';
import { must, runFirstSeeds, scenario } from '../cluster/scenarios.js';
import { LEASE_MS } from '../cluster/table.js';
import { chaos } from './chaos.js';
import { BLAME } from './scenarios-blame.js';
import { FAILURES } from './scenarios-failures.js';
import { GROUPS } from './scenarios-groups.js';
import { GUARDIANS } from './scenarios-guardians.js';
import { KNOWN_BUGS } from './scenarios-known-bugs.js';
import { OUTCOMES } from './scenarios-outcomes.js';
import { OVERTAKING } from './scenarios-overtaking.js';
import { SCHEDULING } from './scenarios-scheduling.js';
import { done, OWNS, owned, workforceOf } from './setup.js';
import { LANES } from './simulation.js';

const SCENARIOS = [
  scenario('workforces under random faults', () => runFirstSeeds('workforce', 12, chaos)),

  scenario('a lane moves only when its work has stopped', async () => {
    const [sim, a] = await workforceOf(1, { ...OWNS, stopsAfterMs: 4_000 });
    const b = sim.addWorker('b', OWNS);
    await sim.until('b works, too', () => b.owned.size === 2, 2 * LEASE_MS);
    must('the others stay', a!.owned.size === LANES - 2);
  }),

  scenario('work that does not stop keeps its lane for a lease, and no longer', async () => {
    const [sim, a] = await workforceOf(1, { ...OWNS, stopsAfterMs: 20 * LEASE_MS });
    sim.ownsLanes = false; // ownership ends although the work does not
    sim.lagMs = 8_000;
    const b = sim.addWorker('b', OWNS);
    await sim.pass(LEASE_MS);
    must('a still owns its lanes', b.owned.size === 0);
    sim.lagMs = 0;
    a!.script = (what) => (what === 'GetItemCommand plan' ? { answers: false } : undefined); // a does not see the reassignment either
    await sim.until('b has some', () => b.owned.size === 2, LEASE_MS);
  }),

  scenario('a worker that leaves the cluster stops before its lanes move', async () => {
    const [sim, a, b] = await workforceOf(2, { ...OWNS, stopsAfterMs: 4_000 });
    void b!.membership!.leave();
    await sim.until('a has all', () => a!.owned.size === LANES, LEASE_MS);
  }),

  scenario('a member overridden to draining releases its lanes', async () => {
    const [sim, a, b] = await workforceOf(2, { ...OWNS, stopsAfterMs: 4_000 });
    void a!.cluster.override('b', 'draining');
    await sim.until('a has all', () => a!.owned.size === LANES, LEASE_MS);
    void a!.cluster.override('b', undefined);
    await sim.until('b has some again', () => b!.owned.size > 0, 2 * LEASE_MS);
  }),

  scenario('the lanes of workers that crashed together move while the brake keeps them as members', async () => {
    const [sim, a, ...others] = await workforceOf(4, OWNS);
    for (const node of others) sim.kill(node);
    await sim.until('a has all', () => a!.owned.size === LANES, 2.5 * LEASE_MS);
    must('none is expired yet', sim.memberIds().length === 4);
  }),

  scenario('a worker that cannot read the plan stops, although its heartbeats continue', async () => {
    const [sim, a] = await workforceOf(2);
    const b = sim.workers[1]!;
    b.script = (what) => (what.endsWith(' plan') ? { answers: false } : undefined);
    await sim.pass(1.5 * LEASE_MS);
    must('it has stopped', b.worker!.lanes.length === 0);
    sim.addWorker('c'); // triggers a rebalance
    await sim.pass(3 * LEASE_MS);
    must('its heartbeats continue', b.membership!.remainingMs() > 0 && a!.membership!.remainingMs() > 0);
  }),

  scenario('a superseded worker keeps its lanes for as long as it may be unaware', async () => {
    const [sim, , b] = await workforceOf(2);
    Object.assign(b!.link, { sends: false, hears: false });
    sim.addWorker('b');
    await sim.pass(3 * LEASE_MS);
    await owned(sim);
  }),

  scenario('a new assigner observes a revocation for a whole lease itself', async () => {
    const [sim, a, b, c] = await workforceOf(3);
    // b can no longer read the plan. a revokes b's lanes, then crashes.
    b!.script = (what) => (what.endsWith(' plan') ? { answers: false } : undefined);
    const d = sim.addWorker('d');
    await sim.pass(0.4 * LEASE_MS);
    sim.kill(a!);
    await sim.pass(4 * LEASE_MS);
    must('the others have the lanes', c!.worker!.lanes.length + d.worker!.lanes.length === LANES);
  }),

  scenario('a stuck assigner resigns', async () => {
    const [sim, a, b] = await workforceOf(3);
    a!.script = (what) => (what === 'QueryCommand pool' ? 'hangs' : undefined);
    sim.kill(b!);
    await owned(sim);
  }),

  scenario('a plan that lands late undoes nothing', async () => {
    const [sim, a, b] = await workforceOf(2);
    let plans = 0;
    a!.script = (what) => {
      if (what !== 'UpdateItemCommand plan') return undefined;
      plans += 1;
      return plans === 1 ? { landsAfterMs: 4 * LEASE_MS, answers: false } : undefined;
    };
    sim.addWorker('c');
    await sim.until('the write is in flight', () => plans > 0);
    sim.kill(b!);
    await sim.pass(6 * LEASE_MS);
    await owned(sim);
  }),

  scenario('workers crash while running tasks: each task has one result', async () => {
    const [sim, a, b, c] = await workforceOf(3);
    for (let n = 0; n < 30; n += 1) void sim.submit(c!, `t${n}`, { takesMs: 3_000, pays: n % 2 === 0 });
    await sim.pass(4_000);
    sim.kill(a!);
    sim.kill(b!);
    await done(sim);
    must(
      'all are done',
      [...sim.submitted].every((key) => sim.task(key).state === 'done'),
    );
  }),

  scenario('a task that crashes its workers ends up dead, and takes no other task with it', async () => {
    const [sim, a] = await workforceOf(2, { concurrency: 5 });
    void sim.submit(a!, 'killer', { kills: true });
    for (let n = 0; n < 15; n += 1) void sim.submit(a!, `t${n}`, { takesMs: 20_000 });
    for (let n = 0; n < 40 && !sim.isDone(); n += 1) {
      await sim.pass(LEASE_MS);
      const living = sim.workers.filter(({ machine }) => machine.alive);
      if (living.length < 2) sim.addWorker(`more-${n}`, { concurrency: 5 });
    }
    await done(sim);
    must('the killer is dead', sim.task('killer').state === 'dead');
    must('it has crashed at most ten workers', sim.runs.get('killer')! <= 10);
    const others = [...sim.submitted].filter((key) => key !== 'killer');
    must(
      'the others are done',
      others.every((key) => sim.task(key).state === 'done'),
    );
  }),

  scenario('tasks that always share a worker with a crashing task outlive it', async () => {
    const [sim, a] = await workforceOf(1, { concurrency: 5 });
    const others = ['t0', 't1', 't2', 't3'];
    void sim.submit(a!, 'killer', { kills: true, killsAfterMs: 10_000 });
    for (const key of others) void sim.submit(a!, key, { takesMs: 20_000 });
    for (let n = 0; n < 80 && !sim.isDone(); n += 1) {
      await sim.pass(LEASE_MS);
      if (!sim.workers.some(({ machine }) => machine.alive)) sim.addWorker(`more-${n}`, { concurrency: 5 });
    }
    must('the killer is dead', sim.task('killer').state === 'dead');
    must(
      'the others are done',
      others.every((key) => sim.task(key).state === 'done'),
    );
  }),

  scenario('a task that is submitted again after its end does not run again', async () => {
    const [sim, a] = await workforceOf(1);
    for (let n = 0; n < 2; n += 1) {
      await sim.answer(sim.submit(a!, 't'));
      await done(sim);
    }
    must('it has run once', sim.runs.get('t') === 1);
  }),

  scenario('every response to a task write is lost once', async () => {
    const [sim, a] = await workforceOf(1);
    let writes = 0;
    a!.script = (what) => {
      if (what !== 'UpdateItemCommand task') return undefined;
      writes += 1;
      return writes % 2 === 1 ? { landsAfterMs: 10, answers: false } : undefined;
    };
    void sim.submit(a!, 't', { fails: 1, takesMs: 2_000 });
    await done(sim);
    must('it is done', sim.task('t').state === 'done');
    must('it was tried twice', sim.runs.get('t') === 2);
  }),

  scenario("a crashed worker's claim lands after another has claimed the task", async () => {
    const [sim, a, b] = await workforceOf(2, { concurrency: 1 }); // such claims have no condition on the claim count
    const late = (what: string) =>
      what === 'UpdateItemCommand task' ? { landsAfterMs: 3 * LEASE_MS, answers: false } : undefined;
    for (const node of [a!, b!]) node.script = late;
    const c = sim.addWorker('c', { script: (what) => (what.endsWith('open') ? { answers: false } : undefined) });
    for (let n = 0; n < 10; n += 1) void sim.submit(c, `t${n}`, { takesMs: 4 * LEASE_MS });
    await sim.pass(3_000);
    sim.kill(a!);
    sim.kill(b!);
    c.script = NO_FAULT;
    await done(sim);
    must(
      'all are done',
      [...sim.submitted].every((key) => sim.task(key).state === 'done'),
    );
  }),

  scenario("a crashed worker's result lands after another has claimed the task", async () => {
    const [sim, , b] = await workforceOf(2, { concurrency: 6 });
    for (let n = 0; n < 6; n += 1) void sim.submit(b!, `t${n}`, { takesMs: 2 * LEASE_MS, isPlain: true });
    await sim.until('all have started', () => sim.runs.size === 6);
    await sim.pass(LEASE_MS);
    b!.script = (what) =>
      what === 'UpdateItemCommand task' ? { landsAfterMs: 2 * LEASE_MS, answers: false } : undefined;
    await sim.pass(1.1 * LEASE_MS);
    sim.kill(b!);
    await done(sim);
    must('some have started twice', [...sim.runs.values()].includes(2));
  }),

  scenario("a crashed worker's effects land after another has completed the task", async () => {
    const late = (what: string) =>
      /^(effect|transact)$/.test(what) ? { landsAfterMs: 4 * LEASE_MS, answers: false } : undefined;
    for (const pays of [false, true]) {
      const [sim, a] = await workforceOf(1);
      a!.script = late;
      void sim.submit(a!, 't', { pays });
      await sim.until('it has started', () => sim.runs.size === 1);
      await sim.pass(200);
      sim.kill(a!);
      sim.addWorker('b');
      await sim.until('b has completed it', () => sim.isDone(), 4 * LEASE_MS - 500);
      await sim.pass(4 * LEASE_MS);
      await done(sim);
      must('it has started twice', sim.runs.get('t') === 2);
    }
  }),

  scenario('a paused worker resumes as a new worker', async () => {
    const [sim, a] = await workforceOf(2);
    for (let n = 0; n < 6; n += 1) void sim.submit(a!, `t${n}`, { takesMs: 3_000, pays: n % 2 === 0 });
    await sim.pass(2_500);
    a!.machine.freeze(false);
    await sim.until('all tasks have ended', () => sim.isDone());
    a!.machine.thaw();
    await sim.until('it has lanes', () => a!.worker!.lanes.length > 0, 3 * LEASE_MS);
  }),

  scenario('a worker that loses only its membership gets lanes again', async () => {
    const [sim, , b] = await workforceOf(2);
    b!.script = (what) => (what.startsWith('member ') ? { answers: false } : undefined);
    await sim.until('it has no lane', () => b!.worker!.lanes.length === 0, 2 * LEASE_MS);
    b!.script = NO_FAULT;
    await sim.until('it has lanes', () => b!.worker!.lanes.length > 0, 3 * LEASE_MS);
    await owned(sim);
  }),

  scenario('a failing task is retried until maxTries', async () => {
    const [sim, a] = await workforceOf(1);
    void sim.submit(a!, 'twice', { fails: 2 });
    void sim.submit(a!, 'always', { fails: 99 });
    await done(sim);
    must('one succeeds', sim.task('twice').state === 'done' && sim.task('twice').tries === '2');
    must('the other has failed', sim.task('always').state === 'failed' && sim.task('always').tries === '5');
    must('the error gives the reason', sim.task('always').error === 'scripted failure');
  }),

  scenario('a member with a malformed item hands over its lanes safely', async () => {
    const [sim, a, b] = await workforceOf(2, { ...OWNS, stopsAfterMs: 4_000 });
    const { store } = a!.cluster.context;
    const list = store.list.bind(store);
    store.list = async () => {
      const { entries, malformed, overrides } = await list();
      return {
        overrides,
        entries: entries.filter(({ id }) => id !== 'b'),
        malformed: [...malformed, new Error() as never],
      };
    };
    await sim.until('a has all', () => a!.owned.size === LANES, 3 * LEASE_MS);
    must('b has none', b!.owned.size === 0);
  }),
];

export const WORKFORCE_SCENARIOS: Readonly<Record<string, Scenario>> = Object.fromEntries([
  ...SCENARIOS,
  ...KNOWN_BUGS,
  ...GROUPS,
  ...FAILURES,
  ...SCHEDULING,
  ...OVERTAKING,
  ...OUTCOMES,
  ...BLAME,
  ...GUARDIANS,
]);
