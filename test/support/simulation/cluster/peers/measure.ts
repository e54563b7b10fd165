/** How quickly peers find a death, how often they are wrong, and what it costs: measured in worlds of their own time. */
import { PeerGroup, type SimulatedPeer } from './group.js';

/** Of each member that died: seconds. */
interface Found {
  /** Until the first one suspects it. */
  first: number;
  /** Until all do. */
  all: number;
  /** Until all have reported it as unreachable. */
  reported: number;
}

export interface Measured {
  readonly found: Found;
  /** How often a member that lives was reported as unreachable, by any other. */
  readonly falseReports: number;
  /** Of all members that live, the share that one of them leaves out at a time. */
  readonly leftOut: number;
  /** Datagrams that a member sends in a second. */
  readonly sent: number;
}

interface Setting {
  readonly members: number;
  /** The share of datagrams that is lost. */
  readonly loss: number;
  readonly groups: number;
  /** How many die in each group, at the same moment. */
  readonly deaths: number;
  readonly quietSeconds: number;
}

/** All figures are means over the deaths of all groups. */
export async function measure({ members, loss, groups, deaths, quietSeconds }: Setting): Promise<Measured> {
  const sum = { first: 0, all: 0, reported: 0, deaths: 0, falseReports: 0, leftOut: 0, sent: 0 };
  for (let seed = 1; seed <= groups; seed += 1) {
    const group = new PeerGroup(seed, members, loss);
    await group.pass(10_000);
    const before = { sent: group.sent, falseReports: group.falseReports };
    for (let second = 0; second < quietSeconds; second += 1) {
      await group.pass(1_000);
      sum.leftOut += leftOutBy(group, second) / quietSeconds;
    }
    sum.sent += (group.sent - before.sent) / members / quietSeconds;
    sum.falseReports += group.falseReports - before.falseReports;
    for (const found of await kill(group, deaths)) {
      sum.deaths += 1;
      for (const what of ['first', 'all', 'reported'] as const) sum[what] += found[what];
    }
  }
  const { first, all, reported, falseReports, leftOut, sent } = sum;
  const found = { first: first / sum.deaths, all: all / sum.deaths, reported: reported / sum.deaths };
  return { found, falseReports, leftOut: leftOut / groups, sent: sent / groups };
}

/** What one of them, another one each time, makes of all others. */
function leftOutBy({ peers }: PeerGroup, second: number): number {
  const { detector } = peers[(7 * second) % peers.length]!;
  return peers.filter(({ key }) => detector.isSuspected(key)).length / peers.length;
}

async function kill(group: PeerGroup, deaths: number): Promise<Found[]> {
  // One that is suspected wrongly would be found before it has died.
  const dead = group.peers.filter(({ key }) => group.suspecting(key).length === 0).slice(0, deaths);
  const living = group.peers.filter((one) => !dead.includes(one));
  for (const { machine } of dead) machine.alive = false;
  const began = group.world.now;
  const found = dead.map(() => ({ first: 0, all: 0, reported: 0 }));
  const note = (n: number, what: keyof Found, holds: (one: SimulatedPeer) => boolean, needs: number) => {
    if (found[n]![what] > 0) return;
    if (living.filter(holds).length >= needs) found[n]![what] = (group.world.now - began) / 1_000;
  };
  await group.until(() => {
    for (const [n, { key }] of dead.entries()) {
      note(n, 'first', ({ detector }) => detector.isSuspected(key), 1);
      note(n, 'all', ({ detector }) => detector.isSuspected(key), living.length);
      note(n, 'reported', ({ unreachable }) => unreachable.has(key), living.length);
    }
    return found.every(({ reported }) => reported > 0);
  });
  return found;
}

/**
 * One of them hears everything 1.5 to 5 s late, as on a machine without time for it.
 * @param health whether it takes its own health into account, as Lifeguard does. Without: plain SWIM
 * @returns how many of the others are suspected wrongly at a time, summed over all members
 */
export async function suspectedBesideSlow(members: number, seconds: number, health: boolean): Promise<number> {
  const group = new PeerGroup(1, members, 0, health ? {} : { worstHealth: 0, patience: 1 });
  const slow = group.peers[0]!.key;
  group.fate = ({ to }) => (to === slow ? { lateMs: group.world.random.between(1_500, 5_000) } : undefined);
  await group.pass(20_000);
  let wrong = 0;
  for (let second = 0; second < seconds; second += 1) {
    await group.pass(1_000);
    for (const { key } of group.peers) if (key !== slow) wrong += group.suspecting(key).length;
  }
  return wrong / seconds;
}
