/**
 * Directed scenarios of a workforce: each is a world in which one thing goes wrong at one moment. What they return was violated.
 * Known-bad variants of the code must break one of them (`npm run mutants`).
 */

import { firstWorlds, must, scenario } from '../cluster/scenarios.js';
import { LEASE_MS } from '../cluster/table.js';
import type { Scenario } from '../election/directed-world.js';
import { chaos } from './chaos.js';
import { crew, done, OWNS, owned } from './crew.js';
import { GROUPS } from './scenarios-groups.js';
import { LESSONS } from './scenarios-lessons.js';
import { LANES, WorkWorld } from './world.js';

const SCENARIOS = [
  scenario('workforces under faults of all kinds', () => firstWorlds('workforce', 12, chaos)),

  scenario('a lane moves only when its work has stopped', async () => {
    const [world, a] = await crew(1, { ...OWNS, stopsAfterMs: 4_000 });
    const b = world.hire('b', OWNS);
    await world.until('b works, too', () => b.owned.size === 2, 2 * LEASE_MS);
    must('the others stay', a!.owned.size === LANES - 2);
  }),

  scenario('work that does not stop keeps its lane for a lease, and no longer', async () => {
    const [world, a] = await crew(1, { ...OWNS, stopsAfterMs: 20 * LEASE_MS });
    world.ownsLanes = false; // it is the authority that ends
    world.lagMs = 8_000;
    const b = world.hire('b', OWNS);
    await world.pass(LEASE_MS);
    must('it still has its lanes', b.owned.size === 0);
    world.lagMs = 0;
    a!.script = (what) => (what === 'GetItemCommand plan' ? { answers: false } : undefined); // nor does it hear the end
    await world.until('b has some', () => b.owned.size === 2, LEASE_MS);
  }),

  scenario('a task keeps its lane for as long as the pool allows', async () => {
    const world = new WorkWorld(1);
    world.drainMs = 6 * LEASE_MS;
    const a = world.hire('a', { concurrency: 20 });
    await owned(world);
    for (let n = 0; n < 20; n += 1) void world.submit(a, `t${n}`, { takesMs: 4 * LEASE_MS });
    await world.until('all have begun', () => world.runs.size === 20);
    const b = world.hire('b');
    await done(world);
    must(
      'none was begun anew',
      [...world.runs.values()].every((runs) => runs === 1),
    );
    must('b has its share', b.worker!.lanes.length === 2);
  }),

  scenario('a worker that leaves the cluster stops before its lanes move', async () => {
    const [world, a, b] = await crew(2, { ...OWNS, stopsAfterMs: 4_000 });
    void b!.membership!.leave();
    await world.until('a has all', () => a!.owned.size === LANES, LEASE_MS);
  }),

  scenario('a member that an operator sets to draining gives its lanes away', async () => {
    const [world, a, b] = await crew(2, { ...OWNS, stopsAfterMs: 4_000 });
    void a!.cluster.override('b', 'draining');
    await world.until('a has all', () => a!.owned.size === LANES, LEASE_MS);
    void a!.cluster.override('b', undefined);
    await world.until('b has some again', () => b!.owned.size > 0, 2 * LEASE_MS);
  }),

  scenario('the lanes of workers that died together move, while the brake keeps them as members', async () => {
    const [world, a, ...others] = await crew(4, OWNS);
    for (const hand of others) world.kill(hand);
    await world.until('a has all', () => a!.owned.size === LANES, 2.5 * LEASE_MS);
    must('none is expired yet', world.living().length === 4);
  }),

  scenario('a worker that cannot read the plan stops, although its heartbeats go on', async () => {
    const [world, a] = await crew(2);
    const b = world.hands[1]!;
    b.script = (what) => (what.endsWith(' plan') ? { answers: false } : undefined);
    await world.pass(1.5 * LEASE_MS);
    must('it has stopped', b.worker!.lanes.length === 0);
    world.hire('c'); // it asks for lanes
    await world.pass(3 * LEASE_MS);
    must('its heartbeats go on', b.membership!.remainingMs() > 0 && a!.membership!.remainingMs() > 0);
  }),

  scenario('a worker that is replaced under its id keeps its lanes for as long as it may not know', async () => {
    const [world, , b] = await crew(2);
    Object.assign(b!.link, { sends: false, hears: false });
    world.hire('b');
    await world.pass(3 * LEASE_MS);
    await owned(world);
  }),

  scenario('a new leader waits for a whole lease of its own', async () => {
    const [world, a, b, c] = await crew(3);
    // b hears nothing of the plan any more, and is asked for its lanes by a, which then dies.
    b!.script = (what) => (what.endsWith(' plan') ? { answers: false } : undefined);
    const d = world.hire('d');
    await world.pass(0.4 * LEASE_MS);
    world.kill(a!);
    await world.pass(4 * LEASE_MS);
    must('the others have the lanes', c!.worker!.lanes.length + d.worker!.lanes.length === LANES);
  }),

  scenario('a leader that deals nothing, whatever its heartbeats do, gives way', async () => {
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
    await world.until('it is on its way', () => plans > 0);
    world.kill(b!);
    await world.pass(6 * LEASE_MS);
    await owned(world);
  }),

  scenario('workers die while they work: each task has one result', async () => {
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

  scenario('a task that kills its workers is dead in the end, and takes no other with it', async () => {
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
    must('it has killed six workers at most', world.runs.get('killer')! <= 6);
    const others = [...world.submitted].filter((key) => key !== 'killer');
    must(
      'the others are done',
      others.every((key) => world.task(key).state === 'done'),
    );
  }),

  scenario('every answer about a task is lost once', async () => {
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

  scenario('a claim of the dead lands when another has the task', async () => {
    const [world, a, b] = await crew(2, { concurrency: 1 }); // their claims do not ask how many came before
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

  scenario('a result of the dead lands when another has the task', async () => {
    const [world, a, b] = await crew(2, { concurrency: 6 });
    for (let n = 0; n < 6; n += 1) void world.submit(a!, `t${n}`, { takesMs: 2 * LEASE_MS, isPlain: true });
    await world.until('all have begun', () => world.runs.size === 6);
    await world.pass(LEASE_MS);
    b!.script = (what) =>
      what === 'UpdateItemCommand task' ? { landsAfterMs: 2 * LEASE_MS, answers: false } : undefined;
    await world.pass(1.1 * LEASE_MS);
    world.kill(b!);
    await done(world);
    must('some have begun twice', [...world.runs.values()].includes(2));
  }),

  scenario('effects of the dead land when another has done the task', async () => {
    const late = (what: string) =>
      /^(effect|transact)$/.test(what) ? { landsAfterMs: 4 * LEASE_MS, answers: false } : undefined;
    const [world, a, b] = await crew(2);
    a!.script = late;
    for (let n = 0; n < 8; n += 1) void world.submit(b!, `t${n}`, { pays: n % 2 === 0 });
    await world.until('all have begun', () => world.runs.size === 8);
    await world.pass(200);
    world.kill(a!);
    await done(world);
    must('some have begun twice', [...world.runs.values()].includes(2));
  }),

  scenario('a worker that stood still goes on as if it had just come', async () => {
    const [world, a] = await crew(2);
    for (let n = 0; n < 6; n += 1) void world.submit(a!, `t${n}`, { takesMs: 3_000, pays: n % 2 === 0 });
    await world.pass(2_500);
    a!.machine.freeze(false);
    await world.until('all tasks have ended', () => world.isDone());
    a!.machine.thaw();
    await world.until('it has lanes', () => a!.worker!.lanes.length > 0, 3 * LEASE_MS);
  }),

  scenario('a worker loses its membership alone, and works again', async () => {
    const [world, , b] = await crew(2);
    b!.script = (what) => (what.startsWith('member ') ? { answers: false } : undefined);
    await world.until('it has no lane', () => b!.worker!.lanes.length === 0, 2 * LEASE_MS);
    b!.script = () => undefined;
    await world.until('it has lanes', () => b!.worker!.lanes.length > 0, 3 * LEASE_MS);
    await owned(world);
  }),

  scenario('what fails is tried again, and has failed in the end', async () => {
    const [world, a] = await crew(1);
    void world.submit(a!, 'twice', { fails: 2 });
    void world.submit(a!, 'always', { fails: 99 });
    await done(world);
    must('one succeeds', world.task('twice').state === 'done' && world.task('twice').tries === '2');
    must('the other has failed', world.task('always').state === 'failed' && world.task('always').tries === '5');
    must('it says why', world.task('always').error === 'as it was asked to');
  }),

  scenario('a member whose item cannot be read gives up its lanes in order', async () => {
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
