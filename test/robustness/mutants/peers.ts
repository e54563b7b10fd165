/** Mutants of the peers: suspicion, authentication, and their independence from leases. */
import { at, type Mutant } from './mutant.js';

const detector = at('lib/tasks/cluster/peers/detector.ts');
const suspicions = at('lib/tasks/cluster/peers/suspicions.ts');
const wire = at('lib/tasks/cluster/peers/wire.ts');
const expiry = at('lib/tasks/cluster/expiry.ts');
const assigner = at('lib/tasks/workforce/lanes/assigner.ts');

const PARTITIONED = { scenario: 'peers: a UDP partition expires no member and moves no lane' };
const PAUSED = { scenario: 'peers: a paused member is trusted again, and stale gossip is ignored' };
const FORGED = { scenario: 'peers: unauthenticated and replayed datagrams are dropped' };

export const PEERS_MUTANTS: readonly Mutant[] = [
  {
    number: 261,
    name: 'peers suspect a member without indirect probes',
    breaks: 'nobody is suspected',
    patches: [detector('this.#helpers(probe.target);', 'this.#helpers(probe.target).slice(0, 0);')],
    by: { scenario: 'peers: two members that cannot reach each other suspect nobody if helpers reach both' },
  },
  {
    number: 262,
    name: 'a member does not refute a suspicion',
    breaks: 'all trust it again',
    patches: [suspicions("if (is !== 'suspected') return;", 'return;')],
    by: PAUSED,
  },
  {
    number: 263,
    name: 'peers ignore refutation counts',
    breaks: 'a stale suspicion does not return',
    patches: [suspicions('if (refuted < peer.refuted) {', 'if (refuted < 0) {')],
    by: PAUSED,
  },
  {
    number: 264,
    name: 'a suspected member is expired',
    breaks: 'S13',
    patches: [
      expiry(
        'const unresponsive = held.filter((entry) => this.isUnchangedForLease(entry, now));',
        'const unresponsive = held.filter((entry) => [...this.context.doubts].some((suspects) => suspects(entry.incarnation)));',
      ),
    ],
    by: PARTITIONED,
  },
  {
    number: 265,
    name: 'the lanes of a suspected worker are free',
    breaks: 'no lane has moved',
    patches: [
      assigner(
        'rev + 1, ready, isLaneFree, isSuspected, isLeaving)',
        'rev + 1, ready, (lane, n) => isSuspected(lane.owner!) || isLaneFree(lane, n), isSuspected, isLeaving)',
      ),
    ],
    by: PARTITIONED,
  },
  {
    number: 266,
    name: 'a slow member does not lengthen its timeouts',
    breaks: 'few of the others are suspected',
    patches: [detector('this.settings.periodMs * (this.#health + 1)', 'this.settings.periodMs')],
    by: { scenario: 'peers: a slow member blames itself rather than the others' },
  },
  {
    number: 267,
    name: 'an unauthenticated datagram is accepted',
    breaks: 'an unauthenticated datagram is dropped',
    patches: [wire('to !== me || !timingSafeEqual(', 'to !== me || !Boolean(')],
    by: FORGED,
  },
  {
    number: 268,
    name: 'a replayed datagram is accepted',
    breaks: 'a replayed datagram is dropped',
    patches: [wire('if (number <= (this.#lastSequence.get(from) ?? 0)) {', 'if (number <= 0) {')],
    by: FORGED,
  },
  {
    number: 269,
    name: 'an isolated member suspects all others',
    breaks: 'it reports nobody',
    patches: [detector('if (!wasPaused && !isIsolated)', 'if (!wasPaused)')],
    by: { scenario: 'peers: an isolated member suspects nobody' },
  },
];
