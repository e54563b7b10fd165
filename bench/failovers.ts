/**
 * Measures crashes, shutdowns, resignations and lost replies of one team.
 *
 * All systems run at the same time, with a 3 s lease and a 1 s heartbeat. Each has one leader and two standbys, as
 * separate processes. Processes are replaced only between measurements.
 *
 * - A crash is timed from the `SIGKILL`, and the crashes are spread evenly between two heartbeats. "Beyond the lease"
 *   counts from the last heartbeat plus the lease instead.
 * - A container is a PID namespace below `tini`, with the entry script and the host's network. The `SIGKILL` goes to
 *   Node, and the `SIGTERM` to `tini`.
 * - etcd runs its own election service, through its JSON API, and ZooKeeper its election recipe.
 * - The other systems share DynamoDB Local, through a proxy. The two npm packages run unmodified.
 *
 * The default lease, the long lease, idle requests and lost replies are measured in the same way, but without the
 * systems that their tables do not show. The default lease has the default heartbeat, also for etcd. For lost replies,
 * every heartbeat is applied and its connection is then reset.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { hostMs } from '../lib/local/process/host-clock.js';
import { isWrite, type MeasuredCandidate, type Sent } from './measured-candidate.js';
import { HEARTBEAT_MS, type Team } from './team.js';

/** How long after a lost reply the leader may still lose its term: the client's retries, and one more heartbeat. */
const SHOWS_WITHIN_MS = 2.5 * HEARTBEAT_MS;

export interface Crash {
  /** From the `SIGKILL` to the start of the next leader's work. */
  readonly gapMs: number;
  /** The same from the last heartbeat plus the lease. */
  readonly beyondLeaseMs: number;
}

/** @param phase the share of a heartbeat period between the last heartbeat and the crash */
export async function crash(team: Team, phase: number): Promise<Crash> {
  const leader = await team.settle();
  const before = leader.renewedAt;
  await team.until('a heartbeat', () => leader.renewedAt !== before || undefined);
  await sleep(phase * team.heartbeatMs);
  const count = team.elections.length;
  const killedAt = hostMs();
  await leader.crash();
  const { at } = await team.next(count);
  return { gapMs: at - killedAt, beyondLeaseMs: at - leader.renewedAt! - team.leaseMs };
}

/** From when the old leader's work had to stop until the next leader's starts. */
export async function handOver(team: Team, how: 'close' | 'resign'): Promise<number> {
  const leader = await team.settle();
  const count = team.elections.length;
  const heard = leader.reports.length;
  if (how === 'close') leader.shutDown();
  else leader.process.send('resign');
  const { at } = await team.next(count);
  if (how === 'close') await leader.process.end(); // in case it is still shutting down
  const stopped = leader.reports.slice(heard).find(({ is }) => is === 'stopping' || is === 'lost');
  return at - (stopped?.at ?? leader.endedAt!);
}

export interface LostReply {
  /** The healthy leader lost its term. */
  readonly lost: boolean;
  /** How long there was no leader afterwards. */
  readonly withoutLeader?: number;
  readonly why?: string;
}

/**
 * Lets each heartbeat be applied, then resets the connection instead of replying, so that the client retries. If the
 * leader loses its term, the next leader gets the same treatment.
 */
export async function loseReplies(team: Team, forMs: number): Promise<LostReply[]> {
  const replies: LostReply[] = [];
  const end = hostMs() + forMs;
  while (hostMs() < end) {
    const leader = await team.settle();
    const count = team.elections.length;
    const heard = leader.reports.length;
    const lossOf = () => leader.reports.slice(heard).find(({ is }) => is === 'lost');
    const hasFallen = () => !leader.isAlive || lossOf() !== undefined;
    while (!hasFallen() && hostMs() < end) {
      let isLost = false;
      void leader.proxy.next(isWrite, { kind: 'lose-reply', by: 'reset' }).happened.then(() => {
        isLost = true;
      });
      await team.until('the next heartbeat', () => isLost || hasFallen() || undefined);
      if (isLost) replies.push({ lost: false });
      await sleep(HEARTBEAT_MS / 2); // the client's retry is answered
    }
    if (!hasFallen()) await Promise.race([leader.process.exited, sleep(SHOWS_WITHIN_MS)]);
    if (!hasFallen()) continue;
    const loss = lossOf();
    const { at } = await team.next(count);
    await team.complete();
    const fallenAt = loss?.at ?? leader.endedAt ?? Number.NaN;
    replies.splice(-1, 1, { lost: true, withoutLeader: at - fallenAt, why: loss?.why ?? 'it ended' });
  }
  return replies;
}

export interface Traffic {
  readonly seconds: number;
  readonly heartbeats: number;
  readonly leader: { readonly requests: number; readonly units: number };
  /** The total of all standbys. */
  readonly standbys: {
    readonly count: number;
    readonly reads: number;
    readonly writes: number;
    readonly units: number;
  };
}

/** The requests of an idle period, in which the leader only sends heartbeats. */
export async function countTraffic(team: Team, quietMs: number): Promise<Traffic> {
  for (;;) {
    const leader = await team.settle(6_000);
    const elections = team.elections.length;
    const from = team.candidates.map((candidate) => ({ candidate, at: candidate.sent.length }));
    await sleep(quietMs);
    if (team.elections.length !== elections || from.some(({ candidate }) => !candidate.isAlive)) continue;
    const during = (candidate: MeasuredCandidate) =>
      candidate.sent.slice(from.find((one) => one.candidate === candidate)?.at);
    const led = during(leader);
    const stood = team.candidates.filter((one) => one !== leader).flatMap(during);
    return {
      seconds: quietMs / 1000,
      heartbeats: led.filter((one) => isWrite(one) && one.applied).length,
      leader: { requests: led.length, units: units(led) },
      standbys: {
        count: from.length - 1,
        reads: stood.filter((one) => !isWrite(one)).length,
        writes: stood.filter(isWrite).length,
        units: units(stood),
      },
    };
  }
}

/**
 * Capacity units. All items are under 1 KB, so a write costs one, even if it is rejected. A read costs one, or half if
 * it is eventually consistent.
 */
function units(requests: readonly Sent[]): number {
  return requests.reduce((sum, one) => sum + (isWrite(one) || one.body.ConsistentRead === true ? 1 : 0.5), 0);
}
