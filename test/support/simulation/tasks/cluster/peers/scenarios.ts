/** Directed scenarios of peers. Every mutant of the peers must fail one of them (`npm run mutants`). */
import { DatagramCodec, peerKey } from '../../../../../../lib/tasks/cluster/peers/wire.js';
import type { Scenario } from '../../../election/directed.js';
import { type WorkerProcess, WorkforceSimulation } from '../../workforce/simulation.js';
import { chaos } from '../chaos.js';
import { must, scenario } from '../scenarios.js';
import { LEASE_MS } from '../table.js';
import { PeerGroup } from './group.js';

const SEED = 1;

/** A converged cluster whose members own lanes and use peers. */
async function workers(count: number): Promise<WorkforceSimulation> {
  const sim = new WorkforceSimulation(SEED);
  sim.peers = true;
  sim.addWorker('w0', { does: 'lanes' });
  await sim.until('the first is the registrar and the assigner', () => sim.isOwned());
  for (let n = 1; n < count; n += 1) sim.addWorker(`w${n}`, { does: 'lanes' });
  await sim.until('all views converge', () => sim.memberIds().length === count && sim.hasConverged());
  await sim.until('all lanes have an owner', () => sim.isOwned());
  await sim.pass(LEASE_MS); // lanes are rebalanced after each join
  return sim;
}

/** Checks for three leases that membership and lanes are unaffected. */
async function nothingIsLost(sim: WorkforceSimulation): Promise<void> {
  const owned = () => sim.workers.map(({ owned }) => [...owned].sort().join()).join(' ');
  const before = owned();
  await sim.pass(3 * LEASE_MS);
  must('every member is still registered', sim.memberIds().length === sim.workers.length);
  must(
    'nobody has rejoined',
    sim.processes.every(({ heard }) => heard.every(({ what }) => what === 'joined')),
  );
  must('no lane has moved', owned() === before);
}

const SCENARIOS = [
  scenario('peers: a crashed member is suspected by all, and reported', async () => {
    const group = new PeerGroup(SEED, 30);
    const [dead, ...others] = group.peers;
    await group.pass(5_000);
    dead!.machine.alive = false;
    must('all suspect it soon', (await group.until(() => group.suspecting(dead!.key).length === 29)) < 10_000);
    must('it is reported', (await group.until(() => others.every((one) => one.unreachable.has(dead!.key)))) < 30_000);
    must(
      'no other member is reported',
      others.every(({ unreachable }) => unreachable.size === 1),
    );
  }),

  scenario('peers: two members that cannot reach each other suspect nobody if helpers reach both', async () => {
    const group = new PeerGroup(SEED, 10);
    const [a, b] = group.peers;
    const pair = new Set([a!.key, b!.key]);
    group.delivery = ({ from, to }) => (pair.has(from) && pair.has(to) ? 'lost' : undefined);
    for (let second = 0; second < 60; second += 1) {
      await group.pass(1_000);
      must(
        'nobody is suspected',
        group.peers.every(({ key }) => group.suspecting(key).length === 0),
      );
    }
  }),

  scenario('peers: a missed refutation arrives even from a member that is only reachable indirectly', async () => {
    const group = new PeerGroup(SEED, 10);
    const [a, x] = group.peers;
    let isAway = false;
    group.delivery = ({ from, to }) =>
      (from === a!.key && to === x!.key) || (isAway && [from, to].includes(a!.key)) ? 'lost' : undefined;
    await group.pass(5_000);
    x!.machine.freeze(false);
    await group.until(() => a!.detector.isSuspected(x!.key));
    isAway = true;
    x!.machine.thaw();
    await group.pass(15_000);
    isAway = false;
    await group.pass(120_000);
    must('it is trusted again', group.suspecting(x!.key).length === 0 && !a!.unreachable.has(x!.key));
  }),

  scenario('peers: a member withdraws its reports when it rejoins', async () => {
    const sim = await workers(4);
    const [, { cluster, link, membership }] = sim.workers as [WorkerProcess, WorkerProcess];
    const reports: string[] = [];
    cluster.on('unreachable', ({ member, on }) => reports.push(`${member.id} ${on}`));
    const parted = sim.sockets.addresses.at(-1);
    sim.sockets.passes = (from, to) => from !== parted && to !== parted;
    await sim.until('the last is reported', () => reports.length > 0);
    const { incarnation } = membership!;
    Object.assign(link, { sends: false, hears: false });
    await sim.pass(1.5 * LEASE_MS);
    Object.assign(link, { sends: true, hears: true });
    await sim.until('it has rejoined', () => membership!.incarnation !== incarnation);
    sim.sockets.passes = () => true;
    await sim.pass(60_000);
    must('the report is withdrawn', reports.join() === 'w3 true,w3 false');
  }),

  scenario('peers: a paused member is trusted again, and stale gossip is ignored', async () => {
    const group = new PeerGroup(SEED, 10);
    const [late, first, second] = group.peers;
    await group.pass(5_000);
    late!.machine.freeze(false);
    await group.until(() => first!.unreachable.has(late!.key));
    late!.machine.thaw();
    const isTrusted = () => group.suspecting(late!.key).length === 0 && !first!.unreachable.has(late!.key);
    must('all trust it again', (await group.until(isTrusted, 30_000)) < 30_000);
    const old = { about: late!.key, is: 'suspected', refuted: 0, by: second!.key } as const;
    first!.detector.receive(second!.key, second!.key, { what: 'ping', probe: 1, rumors: [old] });
    must('a stale suspicion does not return', isTrusted());
  }),

  scenario('peers: a slow member blames itself rather than the others', async () => {
    const group = new PeerGroup(SEED, 50);
    const slow = group.peers[0]!.key;
    group.delivery = ({ to }) => (to === slow ? { lateMs: group.world.random.between(1_500, 5_000) } : undefined);
    await group.pass(20_000);
    let wrong = 0;
    for (let second = 0; second < 60; second += 1) {
      await group.pass(1_000);
      for (const { key } of group.peers) if (key !== slow) wrong += group.suspecting(key).length;
    }
    must(`few of the others are suspected: ${wrong}`, wrong < 1_000);
  }),

  scenario('peers: a member that can receive but not send suspects nobody', async () => {
    const group = new PeerGroup(SEED, 10);
    const mute = group.peers[0]!;
    group.delivery = ({ from }) => (from === mute.key ? 'lost' : undefined);
    await group.pass(120_000);
    must(`it reports nobody: ${mute.unreachable.size}`, mute.unreachable.size === 0);
  }),

  scenario('peers: an isolated member suspects nobody', async () => {
    const group = new PeerGroup(SEED, 10);
    const alone = group.peers[0]!;
    group.delivery = ({ from, to }) => (from === alone.key || to === alone.key ? 'lost' : undefined);
    await group.pass(120_000);
    must('it reports nobody', alone.unreachable.size === 0);
    must(
      'it suspects nobody',
      group.peers.every(({ key }) => !alone.detector.isSuspected(key)),
    );
  }),

  scenario('peers: a UDP partition expires no member and moves no lane', async () => {
    const sim = await workers(4);
    const parted = sim.sockets.addresses.at(-1);
    sim.sockets.passes = (from, to) => from !== parted && to !== parted;
    const [leader] = sim.workers;
    const suspected = () => leader!.membership!.peers!.suspected.map(({ id }) => id).join();
    await sim.until('the last is suspected', () => suspected() === 'w3');
    await nothingIsLost(sim);
    const to = new Set<string | undefined>();
    for (let n = 0; n < 6; n += 1) to.add((await sim.answer(leader!.cluster.discover()))?.member.id);
    must('it gets no requests', to.size === 3 && !to.has('w3'));
    sim.sockets.passes = () => true;
    await sim.until('it is trusted again', () => suspected() === '');
  }),

  scenario('peers: false gossip expires no member and moves no lane', async () => {
    const sim = await workers(4);
    const keys = sim.workers.map(({ membership }) => peerKey(membership!.incarnation));
    const liar = new DatagramCodec(peerKey('liar'), sim.table.secretOr(''), { malformed: 0, foreign: 0, repeated: 0 });
    let refuted = 0;
    const lie = (): void => {
      refuted += 1;
      for (const [n, to] of keys.entries()) {
        const rumors = keys.map((about) => ({ about, is: 'suspected', refuted, by: keys[(n + 1) % 4]! }) as const);
        sim.sockets.send(liar.seal(to, { what: 'ack', probe: 0, rumors }), 'liar:1', sim.sockets.addresses[n]!);
      }
      sim.world.after(200, lie);
    };
    lie();
    await nothingIsLost(sim);
    must('discovery still returns a member', (await sim.answer(sim.workers[0]!.cluster.discover())) !== undefined);
  }),

  scenario('peers: after random faults and rejoins, no live member stays suspected', async () => {
    for (let seed = SEED; seed < SEED + 2; seed += 1) {
      const sim = await chaos(seed, { peers: true });
      const living = sim.processes.filter(
        ({ machine, membership }) => machine.alive && membership?.signal.aborted === false,
      );
      const isCalm = () => living.every(({ membership }) => membership!.peers!.suspected.length === 0);
      await sim.until(`nobody is suspected (seed ${seed})`, isCalm);
      const heard = living.map(({ membership }) => membership!.peers!.heard);
      await sim.pass(20_000);
      must(
        'all receive datagrams',
        living.length < 2 || living.every(({ membership }, n) => membership!.peers!.heard > heard[n]!),
      );
    }
  }),

  scenario('peers: unauthenticated and replayed datagrams are dropped', async () => {
    const sim = await workers(3);
    const [a, b] = sim.workers;
    const [toA] = sim.sockets.addresses;
    const [keyA, keyB] = [a!, b!].map(({ membership }) => peerKey(membership!.incarnation)) as [string, string];
    const rumors = [{ about: keyB, is: 'suspected', refuted: 7, by: peerKey('stranger') } as const];
    const none = () => ({ malformed: 0, foreign: 0, repeated: 0 });
    const suspects = () => a!.membership!.peers!.suspected.length;
    const stranger = new DatagramCodec(peerKey('stranger'), 'another secret', none());
    sim.sockets.send(stranger.seal(keyA, { what: 'ack', probe: 0, rumors }), 'stranger:1', toA!);
    await sim.pass(10);
    must('an unauthenticated datagram is dropped', suspects() === 0 && a!.membership!.peers!.dropped.foreign === 1);
    const bytes = new DatagramCodec(keyB, sim.table.secretOr(''), none()).seal(keyA, {
      what: 'ack',
      probe: 0,
      rumors: [],
    });
    sim.sockets.send(bytes, 'stranger:1', toA!); // b's first sequence number, which a has already seen
    await sim.pass(10);
    must('a replayed datagram is dropped', a!.membership!.peers!.dropped.repeated === 1);
  }),
];

export const PEERS_SCENARIOS: Readonly<Record<string, Scenario>> = Object.fromEntries(SCENARIOS);
