/**
 * Directed scenarios of a workforce. Each injects a specific fault and returns the violations it finds. Every mutant of
 * the workforce must fail one of them (`npm run mutants`).
 */

import { firstWorlds, must, scenario } from '../cluster/scenarios.js';
import { LEASE_MS } from '../cluster/table.js';
import type { Scenario } from '../election/directed.js';
import { chaos } from './chaos.js';
import { GROUPS } from './scenarios-groups.js';
import { LESSONS } from './scenarios-known-bugs.js';
import { crew, done, OWNS, owned } from './setup.js';
import { LANES, WorkWorld } from './simulation.js';

const SCENARIOS = [
  scenario('workforces under random faults', () => firstWorlds('workforce', 12, chaos)),

  scenario('a lane moves only when its work has stopped', async () => {
    const [world, a] = await crew(1, { ...OWNS, stopsAfterMs: 4_000 });
    const b = world.hire('b', OWNS);
    await world.until('b works, too', () => b.owned.size === 2, 2 * LEASE_MS);
    must('the others stay', a!.owned.size === LANES - 2);
  }),

  scenario('work that does not stop keeps its lane for a lease, and no longer', async () => {
    const [world, a] = await crew(1, { ...OWNS, stopsAfterMs: 20 * LEASE_MS });
    world.ownsLanes = false; // ownership ends although the work does not
    world.lagMs = 8_000;
    const b = world.hire('b', OWNS);
    await world.pass(LEASE_MS);
    must('a still owns its lanes', b.owned.size === 0);
    world.lagMs = 0;
    a!.script = (what) => (what === 'GetItemCommand plan' ? { answers: false } : undefined); // a does not see the reassignment either
    await world.until('b has some', () => b.owned.size === 2, LEASE_MS);
  }),

  scenario('a running task keeps its lane for drainMs', async () => {
    const world = new WorkWorld(1);
    world.drainMs = 6 * LEASE_MS;
    const a = world.hire('a', { concurrency: 20 });
    await owned(world);
    for (let n = 0; n < 20; n += 1) void world.submit(a, `t${n}`, { takesMs: 4 * LEASE_MS });
    await world.until('all have started', () => world.runs.size === 20);
    const b = world.hire('b');
    await done(world);
    must(
      'none was restarted',
      [...world.runs.values()].every((runs) => runs === 1),
    );
    must('b has its share', b.worker!.lanes.length === 2);
  }),

  scenario('a worker that leaves the cluster stops before its lanes move', async () => {
    const [world, a, b] = await crew(2, { ...OWNS, stopsAfterMs: 4_000 });
    void b!.membership!.leave();
    await world.until('a has all', () => a!.owned.size === LANES, LEASE_MS);
  }),

  scenario('a member overridden to draining releases its lanes', async () => {
    const [world, a, b] = await crew(2, { ...OWNS, stopsAfterMs: 4_000 });
    void a!.cluster.override('b', 'draining');
    await world.until('a has all', () => a!.owned.size === LANES, LEASE_MS);
    void a!.cluster.override('b', undefined);
    await world.until('b has some again', () => b!.owned.size > 0, 2 * LEASE_MS);
  }),

  scenario('the lanes of workers that crashed together move while the brake keeps them as members', async () => {
    const [world, a, ...others] = await crew(4, OWNS);
    for (const hand of others) world.kill(hand);
    await world.until('a has all', () => a!.owned.size === LANES, 2.5 * LEASE_MS);
    must('none is expired yet', world.living().length === 4);
  }),

  scenario('a worker that cannot read the plan stops, although its heartbeats continue', async () => {
    const [world, a] = await crew(2);
    const b = world.hands[1]!;
    b.script = (what) => (what.endsWith(' plan') ? { answers: false } : undefined);
    await world.pass(1.5 * LEASE_MS);
    must('it has stopped', b.worker!.lanes.length === 0);
    world.hire('c'); // triggers a rebalance
    await world.pass(3 * LEASE_MS);
    must('its heartbeats continue', b.membership!.remainingMs() > 0 && a!.membership!.remainingMs() > 0);
  }),

  scenario('a superseded worker keeps its lanes for as long as it may be unaware', async () => {
    const [world, , b] = await crew(2);
    Object.assign(b!.link, { sends: false, hears: false });
    world.hire('b');
    await world.pass(3 * LEASE_MS);
    await owned(world);
  }),

  scenario('a new assigner observes a revocation for a whole lease itself', async () => {
    const [world, a, b, c] = await crew(3);
    // b can no longer read the plan. a revokes b's lanes, then crashes.
    b!.script = (what) => (what.endsWith(' plan') ? { answers: false } : undefined);
    const d = world.hire('d');
    await world.pass(0.4 * LEASE_MS);
    world.kill(a!);
    await world.pass(4 * LEASE_MS);
    must('the others have the lanes', c!.worker!.lanes.length + d.worker!.lanes.length === LANES);
  }),

  scenario('a stuck assigner resigns', async () => {
    const [world, a, b] = await crew(3);
    a!.script = (what) => (what === 'QueryCommand pool' ? 'hangs' : undefined);
    world.kill(b!);
    await owned(world);
  }),

  scenario('a plan that lands late undoes nothing', async () => {
    const [world, a, b] = await crew(2);
    let plans = 0;
    a!.script = (what) => {
      if (what !== 'UpdateItemCommand plan') return undefined;
      plans += 1;
      return plans === 1 ? { landsAfterMs: 4 * LEASE_MS, answers: false } : undefined;
    };
    world.hire('c');
    await world.until('the write is in flight', () => plans > 0);
    world.kill(b!);
    await world.pass(6 * LEASE_MS);
    await owned(world);
  }),

  scenario('workers crash while running tasks: each task has one result', async () => {
    const [world, a, b, c] = await crew(3);
    for (let n = 0; n < 30; n += 1) void world.submit(c!, `t${n}`, { takesMs: 3_000, pays: n % 2 === 0 });
    await world.pass(4_000);
    world.kill(a!);
    world.kill(b!);
    await done(world);
    must(
      'all are done',
      [...world.submitted].every((key) => world.task(key).state === 'done'),
    );
  }),

  scenario('a task that crashes its workers ends up dead, and takes no other task with it', async () => {
    const [world, a] = await crew(2, { concurrency: 5 });
    void world.submit(a!, 'killer', { kills: true });
    for (let n = 0; n < 15; n += 1) void world.submit(a!, `t${n}`, { takesMs: 20_000 });
    for (let n = 0; n < 12; n += 1) {
      await world.pass(LEASE_MS);
      const living = world.hands.filter(({ machine }) => machine.alive);
      if (living.length < 2) world.hire(`more-${n}`, { concurrency: 5 });
    }
    await done(world);
    must('the killer is dead', world.task('killer').state === 'dead');
    must('it has crashed at most six workers', world.runs.get('killer')! <= 6);
    const others = [...world.submitted].filter((key) => key !== 'killer');
    must(
      'the others are done',
      others.every((key) => world.task(key).state === 'done'),
    );
  }),

  scenario('every response to a task write is lost once', async () => {
    const [world, a] = await crew(1);
    let writes = 0;
    a!.script = (what) => {
      if (what !== 'UpdateItemCommand task') return undefined;
      writes += 1;
      return writes % 2 === 1 ? { landsAfterMs: 10, answers: false } : undefined;
    };
    void world.submit(a!, 't', { fails: 1, takesMs: 2_000 });
    await done(world);
    must('it is done', world.task('t').state === 'done');
    must('it was tried twice', world.runs.get('t') === 2);
  }),

  scenario("a crashed worker's claim lands after another has claimed the task", async () => {
    const [world, a, b] = await crew(2, { concurrency: 1 }); // such claims have no condition on the claim count
    const late = (what: string) =>
      what === 'UpdateItemCommand task' ? { landsAfterMs: 3 * LEASE_MS, answers: false } : undefined;
    for (const hand of [a!, b!]) hand.script = late;
    const c = world.hire('c', { script: (what) => (what.endsWith('open') ? { answers: false } : undefined) });
    for (let n = 0; n < 10; n += 1) void world.submit(c, `t${n}`, { takesMs: 4 * LEASE_MS });
    await world.pass(3_000);
    world.kill(a!);
    world.kill(b!);
    c.script = () => undefined;
    await done(world);
    must(
      'all are done',
      [...world.submitted].every((key) => world.task(key).state === 'done'),
    );
  }),

  scenario("a crashed worker's result lands after another has claimed the task", async () => {
    const [world, a, b] = await crew(2, { concurrency: 6 });
    for (let n = 0; n < 6; n += 1) void world.submit(a!, `t${n}`, { takesMs: 2 * LEASE_MS, isPlain: true });
    await world.until('all have started', () => world.runs.size === 6);
    await world.pass(LEASE_MS);
    b!.script = (what) =>
      what === 'UpdateItemCommand task' ? { landsAfterMs: 2 * LEASE_MS, answers: false } : undefined;
    await world.pass(1.1 * LEASE_MS);
    world.kill(b!);
    await done(world);
    must('some have started twice', [...world.runs.values()].includes(2));
  }),

  scenario("a crashed worker's effects land after another has completed the task", async () => {
    const late = (what: string) =>
      /^(effect|transact)$/.test(what) ? { landsAfterMs: 4 * LEASE_MS, answers: false } : undefined;
    const [world, a, b] = await crew(2);
    a!.script = late;
    for (let n = 0; n < 8; n += 1) void world.submit(b!, `t${n}`, { pays: n % 2 === 0 });
    await world.until('all have started', () => world.runs.size === 8);
    await world.pass(200);
    world.kill(a!);
    await done(world);
    must('some have started twice', [...world.runs.values()].includes(2));
  }),

  scenario('a paused worker resumes as a new worker', async () => {
    const [world, a] = await crew(2);
    for (let n = 0; n < 6; n += 1) void world.submit(a!, `t${n}`, { takesMs: 3_000, pays: n % 2 === 0 });
    await world.pass(2_500);
    a!.machine.freeze(false);
    await world.until('all tasks have ended', () => world.isDone());
    a!.machine.thaw();
    await world.until('it has lanes', () => a!.worker!.lanes.length > 0, 3 * LEASE_MS);
  }),

  scenario('a worker that loses only its membership gets lanes again', async () => {
    const [world, , b] = await crew(2);
    b!.script = (what) => (what.startsWith('member ') ? { answers: false } : undefined);
    await world.until('it has no lane', () => b!.worker!.lanes.length === 0, 2 * LEASE_MS);
    b!.script = () => undefined;
    await world.until('it has lanes', () => b!.worker!.lanes.length > 0, 3 * LEASE_MS);
    await owned(world);
  }),

  scenario('a failing task is retried until maxTries', async () => {
    const [world, a] = await crew(1);
    void world.submit(a!, 'twice', { fails: 2 });
    void world.submit(a!, 'always', { fails: 99 });
    await done(world);
    must('one succeeds', world.task('twice').state === 'done' && world.task('twice').tries === '2');
    must('the other has failed', world.task('always').state === 'failed' && world.task('always').tries === '5');
    must('the error gives the reason', world.task('always').error === 'scripted failure');
  }),

  scenario('a member with a malformed item hands over its lanes safely', async () => {
    const [world, a, b] = await crew(2, { ...OWNS, stopsAfterMs: 4_000 });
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
    await world.until('a has all', () => a!.owned.size === LANES, 3 * LEASE_MS);
    must('b has none', b!.owned.size === 0);
  }),
];

export const WORKFORCE_SCENARIOS: Readonly<Record<string, Scenario>> = Object.fromEntries([
  ...SCENARIOS,
  ...LESSONS,
  ...GROUPS,
]);
