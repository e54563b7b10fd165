/** Scenarios of a leader whose event loop is blocked while its backup thread extends the lease. */
import { SeededRandom } from '../../../../lib/base/seeded-random.js';
import type { CandidateNode } from '../../../../lib/simulation/election/node.js';
import type { ScriptedFault } from '../../../../lib/simulation/kernel/network.js';
import { NO_FAULT, optional, triggerAt } from '../../required-faults.js';
import { SimulatedBackup } from './backup.js';
import { type DirectedWorld, LEASE_MS, scenario } from './directed.js';

const LOST: ScriptedFault = { answers: false };
const RANDOM_TERMS = 40;

/** Waits until one of the candidates works, and gives its term a backup. */
async function backedUp(on: DirectedWorld, ...nodes: CandidateNode[]) {
  const holder = () => nodes.find((node) => node.id === on.table.record?.holder && on.leads(node)());
  await on.until('a candidate leads', () => holder() !== undefined);
  const leader = holder()!;
  const { term, attempt } = on.table.record!;
  const ownership = { term, attempt, holder: leader.id };
  const leadership = on.checker.leading(term)!;
  const backup = new SimulatedBackup(on.simulation, leader);
  await leadership.internals.backUp(async ({ timings }) => {
    void backup.run(ownership, timings);
    return backup;
  });
  return { leader, leadership, ownership, backup };
}

/** Blocks the leader `a`, which has a backup and the standby `b`. */
async function blocked(on: DirectedWorld) {
  const a = on.candidate('a');
  const term = await backedUp(on, a);
  const b = on.candidate('b');
  await on.pass(LEASE_MS / 2);
  a.machine.freeze(false);
  return { ...term, a, b };
}

async function untilExtended(on: DirectedWorld): Promise<void> {
  const { beat } = on.table.record!;
  await on.until('the backup extends the lease', () => on.table.record!.beat > beat);
}

/** A request that is prompt, lost, unanswered, answered late or applied late. */
function randomFate(random: SeededRandom): ScriptedFault | undefined {
  if (random.withProbability(0.6)) return undefined;
  return random.pick([
    LOST,
    { landsAfterMs: 1, answers: false },
    { landsAfterMs: 1, answers: true, answersAfterMs: random.between(0, 0.3) * LEASE_MS },
    { landsAfterMs: random.between(0, 2) * LEASE_MS, answers: true },
  ]);
}

/** One term in which both threads' requests fail at random, with one random incident. */
async function randomTerm(on: DirectedWorld, nodes: CandidateNode[], random: SeededRandom): Promise<void> {
  const { leader, leadership, ownership, backup } = await backedUp(on, ...nodes);
  const leases = (most: number) => random.between(0, most) * LEASE_MS;
  leader.store.script = optional(() => randomFate(random));
  let partitionedUntil = 0;
  backup.store.script = optional(() => {
    if (on.world.now < partitionedUntil) return LOST;
    const duplicate = () => void on.table.extend(ownership, 0);
    if (random.withProbability(0.2)) on.world.afterInertly(leases(2), duplicate);
    return randomFate(random);
  });
  const incident = random.pick(['revoke', 'partition', 'release to the standby', 'release']);
  on.world.after(leases(4), () => {
    const seen = on.table.record!;
    if (seen.attempt !== ownership.attempt || seen.holder === undefined) return;
    const challenger = { id: 'operator', attempt: `c${seen.term}`, rank: 100, why: '', stands: false };
    const heir = nodes.find((node) => node !== leader)!;
    if (incident === 'revoke') on.table.revoke({ seen, dead: false, at: 0 });
    else if (incident === 'partition') partitionedUntil = on.world.now + leases(2);
    else if (incident === 'release') on.table.challenge({ ...ownership, challenger });
    else on.table.challenge({ ...ownership, challenger: { ...challenger, to: heir.id } });
  });
  for (let blocks = 0; blocks < 3 && leadership.remainingMs() > 0; blocks += 1) {
    leader.machine.freeze(false);
    await on.pass(leases(4));
    leader.machine.thaw();
    await on.pass(leases(0.4));
  }
  // A random fault may have ended the term already.
  for (const { store } of [leader, backup]) store.script = optional(() => LOST);
  await on.until('the term ends', () => leadership.remainingMs() === 0);
  leader.store.script = NO_FAULT;
  await on.until('another term begins', () => on.table.record!.term > ownership.term);
}

export const BACKUP = [
  scenario('a backup keeps the term of a blocked leader', async (on) => {
    const { a, leadership, backup } = await blocked(on);
    await on.pass(20 * LEASE_MS);
    backup.stop(); // the holder's counter is far behind, and it must catch up by itself
    let renewals = 0;
    a.store.script = optional((kind) => {
      if (kind === 'renew') renewals += 1;
      return undefined;
    });
    const { mark } = on.table.record!;
    a.machine.thaw();
    await on.until('L4: a renews', () => on.table.record!.mark !== mark, LEASE_MS / 2);
    if (renewals > 2) on.checker.violated(`L4: a needed ${renewals} heartbeats to catch up with its backup`);
    await on.pass(2 * LEASE_MS);
    if (leadership.signal.aborted) on.checker.violated('L4: a lost a term that its backup had kept');
  }),

  scenario('a backup loses the table', async (on) => {
    const { a, b, backup } = await blocked(on);
    await untilExtended(on);
    backup.store.script = () => LOST;
    await on.until('b leads', on.leads(b));
    a.machine.thaw();
    await on.pass(LEASE_MS);
  }),

  scenario('a backup that arrives after a takeover', async (on) => {
    const { a, b, backup } = await blocked(on);
    backup.store.script = () => LOST;
    await on.until('b leads', on.leads(b));
    backup.store.script = NO_FAULT;
    await on.pass(LEASE_MS / 2);
    a.machine.thaw();
    await on.pass(LEASE_MS);
  }),

  scenario("a renewal is refused for its backup's counter", async (on) => {
    const { a, b, backup } = await blocked(on);
    await untilExtended(on);
    backup.store.script = () => LOST;
    await on.pass(0.7 * LEASE_MS);
    // Only the first renewal arrives. It has the counter that the backup wrote long before.
    const loseTheRest = (): void => {
      a.store.script = () => LOST;
    };
    a.store.script = triggerAt((kind) => kind === 'renew', loseTheRest);
    a.machine.thaw();
    await on.until('b leads', on.leads(b));
    await on.pass(LEASE_MS);
  }),

  scenario('a leader with a backup gives up its term', async (on) => {
    const { a, b, backup } = await blocked(on);
    backup.store.script = () => ({ landsAfterMs: 1, answers: false });
    a.store.script = () => LOST;
    a.machine.thaw();
    await on.until('L1: b leads, because the backup stops with the term', on.leads(b), 4 * LEASE_MS);
  }),

  scenario('backups under random faults', async (on) => {
    const nodes = [on.candidate('a'), on.candidate('b')];
    for (let seed = 1; seed <= RANDOM_TERMS; seed += 1) await randomTerm(on, nodes, new SeededRandom(seed));
  }),
];
