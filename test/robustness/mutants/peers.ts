/** Known-bad variants of the peers of a cluster: whom they suspect, what they believe, and what comes of it. */
import { at, type Mutant } from './mutant.js';

const detector = at('lib/cluster/peers/detector.ts');
const suspicions = at('lib/cluster/peers/suspicions.ts');
const wire = at('lib/cluster/peers/wire.ts');
const mail = at('lib/cluster/peers/outbox.ts');
const expiry = at('lib/cluster/expiry.ts');
const dealer = at('lib/workforce/lanes/assigner.ts');

const PARTED = { scenario: 'peers that cannot reach each other lose no member and move no lane' };
const STOOD_STILL = { scenario: 'peers: one that stood still is trusted again by all, and old rumors change nothing' };
const FORGED = { scenario: 'peers: datagrams without the secret, or sent again, are dropped' };

export const PEERS_MUTANTS: readonly Mutant[] = [
  {
    number: 261,
    name: 'peers suspect a member without asking others to ping it',
    breaks: 'nobody is suspected',
    patches: [detector('this.#helpers(probe.target);', 'this.#helpers(probe.target).slice(0, 0);')],
    by: { scenario: 'peers: two that do not reach each other suspect nobody, if others reach both' },
  },
  {
    number: 262,
    name: 'a member does not refute a suspicion',
    breaks: 'all trust it again',
    patches: [suspicions("if (is !== 'suspected') return;", 'return;')],
    by: STOOD_STILL,
  },
  {
    number: 263,
    name: 'peers do not compare how often a member has refuted a suspicion',
    breaks: 'an old suspicion does not come back',
    patches: [suspicions('if (refuted < peer.refuted) {', 'if (refuted < 0) {')],
    by: STOOD_STILL,
  },
  {
    number: 264,
    name: 'a suspected member is expired',
    breaks: 'S13',
    patches: [
      expiry(
        'const silent = held.filter((entry) => this.isStill(entry, now));',
        'const silent = held.filter((entry) => [...this.context.doubts].some((suspects) => suspects(entry.incarnation)));',
      ),
    ],
    by: PARTED,
  },
  {
    number: 265,
    name: 'the lanes of a suspected worker are free',
    breaks: 'S14',
    patches: [
      dealer(
        'rev + 1, ready, isLaneFree, isSuspected, isLeaving)',
        'rev + 1, ready, (lane, n) => isSuspected(lane.owner!) || isLaneFree(lane, n), isSuspected, isLeaving)',
      ),
    ],
    by: PARTED,
  },
  {
    number: 266,
    name: 'a member that hears late gives the others no more time',
    breaks: 'few of the others are suspected',
    patches: [detector('this.settings.periodMs * (this.#health + 1)', 'this.settings.periodMs')],
    by: { scenario: 'peers: one that hears late blames itself, and not the others' },
  },
  {
    number: 267,
    name: 'a datagram is believed without the secret',
    breaks: 'a stranger is not believed',
    patches: [wire('to !== me || !timingSafeEqual(', 'to !== me || !Boolean(')],
    by: FORGED,
  },
  {
    number: 268,
    name: 'a datagram is believed as often as it is sent',
    breaks: 'what was sent before is not believed',
    patches: [mail('if (number <= (this.#heard.get(from) ?? 0)) {', 'if (number <= 0) {')],
    by: FORGED,
  },
  {
    number: 269,
    name: 'a member that is cut off suspects all others',
    breaks: 'it reports nobody',
    patches: [detector('if (!stoodStill && !isDeaf)', 'if (!stoodStill)')],
    by: { scenario: 'peers: one that is cut off suspects nobody' },
  },
];
