/** Known-bad variants of the cell: how long a gateway is believed, and when a session moves and ends. */
import { at, type Mutant } from './mutant.js';

const appender = at('lib/cell/appender.ts');
const cell = at('lib/cell/cell.ts');
const fold = at('lib/cell/replicated-state.ts');
const silence = at('lib/cell/liveness.ts');

const CHAOS = { scenario: 'cells under faults of all kinds' };
const CUT_OFF = {
  scenario: 'a gateway that is cut off shows nothing that is older than a lease, by the slowest clock',
};
const HEARD = { scenario: 'a client that is heard within its time-out keeps its session, by the fastest clock' };
const OUTAGE = { scenario: 'an outage of the table ends no session' };
const TAKEN_OVER = { scenario: 'a session is taken over by its secret alone, and its gateway before hears of that' };

export const SESSION_MUTANTS: readonly Mutant[] = [
  {
    number: 313,
    name: 'a gateway is closed after half of its lease',
    breaks: 'C15',
    patches: [silence('accepted}`, leaseMs))', 'accepted}`, leaseMs / 2))')],
    by: CHAOS,
  },
  {
    number: 314,
    name: 'the sessions of a closed gateway stay its own',
    breaks: 'R2',
    patches: [fold('if (session.gateway !== id) continue;', 'if (session.gateway !== -id) continue;')],
    by: CHAOS,
  },
  {
    number: 315,
    name: 'a gateway serves for as long as it does not know that it was closed',
    breaks: 'C12',
    patches: [appender('leftOfLease(this.#provenAt, clock.now(), timings) > 0', '(clock, timings) !== undefined')],
    by: CUT_OFF,
  },
  {
    number: 316,
    name: 'the lease of a gateway begins with the answer to its write',
    breaks: 'C12',
    patches: [appender('this.#provenAt = this.#sentAt;', 'this.#provenAt = this.context.clock.now();')],
    by: CUT_OFF,
  },
  {
    number: 317,
    name: 'a gateway serves for the bare lease, without its half of the margin',
    breaks: 'C12',
    patches: [
      appender(
        'leftOfLease(this.#provenAt, clock.now(), timings)',
        'leftOfLease(this.#provenAt, clock.now(), { ...timings, drift: 0 })',
      ),
    ],
    by: CUT_OFF,
  },
  {
    number: 318,
    name: 'a gateway writes for a session that has moved',
    breaks: 'nor does it write here',
    patches: [
      fold(
        'return session.gateway === gateway ? undefined : MOVED;',
        'return session.gateway === -gateway ? MOVED : undefined;',
      ),
    ],
    by: TAKEN_OVER,
  },
  {
    number: 319,
    name: 'a session expires although it has moved',
    breaks: 'C13',
    patches: [fold('if (isTheirs || session.epoch !== entry.epoch) return refused(MOVED);', 'void isTheirs;')],
    by: CHAOS,
  },
  {
    number: 320,
    name: 'the sessions of a dead gateway end at once',
    breaks: 'its session lives',
    patches: [
      silence(
        '>= ttlMs * (1 + drift) + (gateway === 0 ? patienceMs : 0)',
        '>= (gateway === 0 ? patienceMs : ttlMs * (1 + drift))',
      ),
    ],
    by: { scenario: 'a client whose gateway has died has all of its time to connect again' },
  },
  {
    number: 321,
    name: 'a gateway counts its own pause as the silence of its clients',
    breaks: 'its session lives',
    patches: [
      silence(
        'Math.min(this.clock.now().mono - this.#lookedAt.mono, 2 * this.everyMs)',
        '(this.clock.now().mono - this.#lookedAt.mono)',
      ),
      cell('await sleep(this.context.clock, 0, end);', ''),
    ],
    by: { scenario: 'a pause of a gateway is no silence of its clients' },
  },
  {
    number: 322,
    name: 'a client is answered while its session is about to end',
    breaks: 'but not this client',
    patches: [
      silence('if (heard === undefined || heard.isEnding) return false;', 'if (heard === undefined) return false;'),
    ],
    by: { scenario: 'a client that comes back while its session is ending gets no answer' },
  },
  {
    number: 323,
    name: 'a session expires after its bare time-out, without a margin',
    breaks: 'its session of',
    patches: [silence('ttlMs * (1 + drift)', 'ttlMs * (drift / drift)')],
    by: HEARD,
  },
  {
    number: 324,
    name: 'a session that has ended can be taken up again',
    breaks: 'C11',
    patches: [
      fold(
        'if (session === undefined || session.hash !== entry.hash) return refused(EXPIRED);',
        `if (session === undefined) {
          this.sessions.set(entry.session, { ttlMs: entry.ttlMs, hash: entry.hash, gateway, epoch: 1 });
          return done({ id: entry.session, ttlMs: entry.ttlMs });
        }
        if (session.hash !== entry.hash) return refused(EXPIRED);`,
      ),
    ],
    by: CHAOS,
  },
  {
    number: 325,
    name: 'a session is taken over without its secret',
    breaks: 'a wrong secret is refused',
    patches: [fold('session.hash !== entry.hash', 'session.hash === entry.hash + 1')],
    by: TAKEN_OVER,
  },
  {
    number: 333,
    name: 'a session that has moved is answered by its gateway before',
    breaks: 'and no more here',
    patches: [
      cell("} else if (this.#served.delete(id)) this.#outside(() => this.listener.sessionLost(id, 'moved'));", '}'),
    ],
    by: TAKEN_OVER,
  },
  {
    number: 334,
    name: 'silence counts during an outage',
    breaks: 'its session lives',
    patches: [silence('if (isTrusted) this.#counted = this.#now();', 'this.#counted = this.#now();')],
    by: OUTAGE,
  },
  {
    number: 340,
    name: 'clients stay connected to a gateway that may not serve',
    breaks: 'it has hung up on its clients',
    patches: [cell('if (wasTrusted && !isTrusted) this.#hangUp();', '')],
    by: OUTAGE,
  },
  {
    number: 346,
    name: 'a session has no more time after it has moved than before',
    breaks: 'its session lives',
    patches: [silence('(hasMoved ? waitMs(leaseMs, drift) : 0)', '(hasMoved ? 0 * waitMs(leaseMs, drift) : 0)')],
    by: { scenario: 'a client that its gateway before still answers has all of its time after that' },
  },
  {
    number: 347,
    name: 'a gateway that stood still answers before it knows whether it was closed',
    breaks: 'its client was hung up on',
    patches: [
      cell('if (this.isServing) this.#outside(() => then(outcome));', 'if (this) this.#outside(() => then(outcome));'),
    ],
    by: { scenario: 'a gateway that stood still opens no session after its lease' },
  },
  {
    number: 348,
    name: 'no session lasts longer than the longest lease',
    breaks: 'its session of',
    patches: [silence('ttlMs * (1 + drift)', 'waitMs(ttlMs, drift)')],
    by: HEARD,
  },
  {
    number: 349,
    name: 'a gateway that leaves still answers the clients of its sessions',
    breaks: 'it is answered no more',
    patches: [cell('!this.#closing.isSet && this.#served.has(session)', 'this.#served.has(session)')],
    by: { scenario: 'a client is answered by no gateway that leaves' },
  },
  {
    number: 350,
    name: 'what a client had sent before it connected again takes effect after it',
    breaks: 'its older connection is lost',
    patches: [cell('if (isTheirs && this.#served.delete(session))', 'if (isTheirs && this.#served.has(-session))')],
    by: { scenario: 'while a client connects again, nothing counts that comes over its older connection' },
  },
];
