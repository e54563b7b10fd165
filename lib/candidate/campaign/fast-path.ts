/**
 * Acquires the version that a wake-up datagram named without reading it first, which saves a round trip. A datagram may
 * be false, so the condition of each write makes the checks that a reader would have made.
 *
 * With `wake`, a leader can prove to a standby that its work has ended, so that the standby need not wait for the
 * release.
 *
 * An owner token is then the first 96 bits of the SHA-256 of a random secret that only the holder knows. When its work
 * has ended, the leader sends the first standby the datagram before its own write, and appends the secret and its last
 * confirmed beat. The standby checks the secret against the owner token that it has read. The gap is then two round
 * trips, the acquire and the raise, in whichever order the writes arrive.
 *
 * - After a resignation, the acquire is valid on the released version; or the held one with that beat, unless a
 *   challenge names another successor. The leader's write is sent at once.
 * - After a hand-over, the acquire is valid on the held version with that beat and the sender's challenge. The
 *   leader's write follows 25 ms later, in case the datagram was lost.
 *
 * Every acquisition replaces the owner token, so a secret ends only its own term. A revoke or a clone's heartbeat
 * changes the beat, which voids the proof. If the acquire arrives before the leader's write, the acquire records the
 * reason. The event `Leader Resigned` is then derived from the acquire, and has no `successor`.
 *
 * The fence is raised only after the table has confirmed the term, although sending both writes together would save a
 * round trip. If the acquire were then refused, the raised fence would reject every write of a clone that still holds
 * the lease, or make the real winner report `TermFell`.
 */

import { anySet, Latch, type ReadonlyLatch } from '../../base/latch.js';
import { WakeUp } from '../../base/wake-up.js';
import { FREE_REASONS } from '../../lease/reasons.js';
import type { LeaseRecord } from '../../lease/record.js';
import type { Reply } from '../../lease/store.js';
import type { Context } from '../context.js';
import type { Announcement } from '../hint.js';
import { asTenureError, sendRequest } from '../request.js';
import type { WonTerm } from '../term/won-term.js';
import { hasSenior } from '../watch/precedence.js';
import type { RecordWatcher } from '../watch/record-watcher.js';
import type { Bidder, Unread } from './bidder.js';
import type { Claims, LeaseClaim } from './claims.js';
import type { HoldOff } from './hold-off.js';
import { isSecretOf } from './owner-token.js';
import type { Seniority } from './seniority.js';

export class FastPath {
  #named: Announcement | undefined;
  readonly #isNamed = new WakeUp();

  constructor(
    private readonly context: Context,
    private readonly watcher: RecordWatcher,
    private readonly claims: Claims,
    private readonly holdOff: HoldOff,
    private readonly seniority: Seniority,
    private readonly bidder: Bidder,
  ) {}

  /** Remembers the version that a datagram has named, until the standby's loop takes it. */
  onNamed(named: Announcement): void {
    this.#named = named;
    this.#isNamed.set();
  }

  /** Returns and clears the version that a datagram has named. */
  takeNamed(): Announcement | undefined {
    const named = this.#named;
    this.#named = undefined;
    this.#isNamed.clear();
    return named;
  }

  /** Resolves with the result of the read, or with undefined as soon as a datagram names a version. */
  unlessNamed<T>(reads: Promise<T>): Promise<T | undefined> {
    const answered = new Latch();
    const first = Promise.race([reads, anySet(this.#isNamed, answered).then(() => undefined)]);
    const unsubscribe = () => answered.set();
    reads.then(unsubscribe, unsubscribe);
    return first;
  }

  /** Takes the named version: a released lease, or a hand-over that we asked for. */
  async acquire(named: Announcement, stop: ReadonlyLatch): Promise<WonTerm | undefined> {
    const { context, bidder } = this;
    const held = this.watcher.observation?.record;
    const { proof } = named;
    // A valid proof shows that the holder's work has ended, so our write need not wait for the holder's.
    const beat = proof && held && isSecretOf(held.attempt, proof.secret) ? proof.beat : undefined;
    const challenge = this.claims.grantedBy(named);
    if (challenge === undefined) {
      if (held === undefined || this.claims.hasTooManyBids || hasSenior(held, this.seniority.since)) return undefined;
      const released = this.watcher.announcedRelease(named, this.holdOff.untilFor(held));
      const unread: Unread =
        beat === undefined
          ? { freeAfter: FREE_REASONS }
          : { freeAfter: ['resigned'], ended: { beat, reason: 'resigned' } };
      return released && bidder.acquire(released, stop, { ...unread, knownHints: this.seniority.knownHints(held) });
    }
    const { id } = context;
    try {
      const reply = await (beat !== undefined && held?.term === challenge.term
        ? this.#takeHandOver(challenge, held, beat)
        : this.#renewHandOver(challenge));
      return bidder.handleReply(reply, id, challenge);
    } catch (cause) {
      await bidder.backOff(asTenureError(cause, `Accepting the hand-over of election "${context.election}"`), stop);
      return undefined;
    }
  }

  /** Writes the hand-over in place of the leader, whose work ended at `beat`. */
  #takeHandOver(challenge: LeaseClaim, { holder, ...held }: LeaseRecord, beat: number): Promise<Reply> {
    const prepare = this.bidder.preparer(challenge, { term: challenge.term + 1, beat: 0 });
    const seen = { ...held, beat: beat + 1, previous: holder };
    return sendRequest(this.context, 'acquire', (options, sent) =>
      this.context.store.acquire(
        { ...prepare(sent), seen, freeAfter: ['resigned'], ended: { beat, reason: 'yielded' } },
        options,
      ),
    );
  }

  /** Renews a term that the leader says it has handed over. */
  #renewHandOver(challenge: LeaseClaim): Promise<Reply> {
    const prepare = this.bidder.preparer(challenge, { term: challenge.term + 1, beat: 1 });
    return sendRequest(this.context, 'renew', (options, sent) => {
      const { mark, ...write } = prepare(sent);
      return this.context.store.renew({ ...write, beat: 1, marks: { known: [], next: mark }, unread: true }, options);
    });
  }
}
