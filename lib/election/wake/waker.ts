/**
 * Sends wake-up datagrams after a release, and polls when one arrives. A lost datagram falls back to normal polling.
 * Forged ones cause polls with exponential backoff (hints are harmless; bounded traffic).
 */

import { TenureError } from '../../base/errors.js';
import { bindAdvice } from '../../base/udp.js';
import type { Context } from '../../candidate/context.js';
import type { Announcement, Hint, WakeTarget } from '../../candidate/hint.js';
import { compareVersions, versionKey } from '../../lease/record.js';
import type { Roster } from '../roster/roster.js';
import type { Datagrams } from './datagrams.js';
import { warmUp } from './warm-up.js';

/** The leader sends the next candidate two datagrams: one when the release starts, and one when it is done. */
const IMMEDIATE_POLLS = 2;
/** The minimum delay between further polls caused by hints. It doubles. */
const MIN_PAUSE_MS = 50;
/** The head start of each earlier candidate. Later ones then find the lease taken, and do not compete for it. */
const HEAD_START_MS = 25;
const MAX_STANDBY_RANK = 5;

export class Waker {
  /** The number of polls that hints have caused since the current version was first seen. */
  #polls = 0;
  #polledAt = Number.NEGATIVE_INFINITY;
  /** The version that was current when a hint last caused a poll. */
  #knownVersion: string | undefined;
  /** Cancels the poll that a hint has scheduled; undefined if there is none. */
  #cancelPoll: (() => void) | undefined;
  #leads = false;

  /** @param wake polls now. It gets the announced version if this candidate is next */
  constructor(
    private readonly context: Context & { readonly datagrams: Datagrams },
    private readonly roster: Roster | undefined,
    private readonly wake: (named?: Announcement) => void,
  ) {
    const { emitter, datagrams, view, standbys, election } = context;
    emitter.on('state', ({ state }) => {
      this.#leads = state === 'leading';
    });
    emitter.on('released', ({ released }) => {
      const record = view.latest;
      if (!released || record === undefined) return;
      // The new holder or the named successor goes first.
      const isSuccessor = ({ id }: WakeTarget) => id === (record.holder ?? record.successor);
      const others = [...standbys.listening].sort((a, b) => Number(isSuccessor(b)) - Number(isSuccessor(a)));
      const addresses = others.map(({ wakeAt }) => wakeAt);
      datagrams.send({ election, ...record }, addresses);
    });
  }

  /** Starts listening. Returns a function that stops. */
  listen(): () => void {
    const { datagrams, emitter, election } = this.context;
    warmUp();
    datagrams.listen(
      (hint) => this.#onHint(hint),
      () => this.roster?.publishAddress(),
      (cause) => {
        const message =
          `Candidate ${this.context.id} of election "${election}" cannot listen for wake datagrams: ${cause.message}. It falls ` +
          `back to polling. ${bindAdvice('wake')}`;
        emitter.emit('error', new TenureError('WakeFailed', message, { cause }));
      },
    );
    return () => {
      datagrams.close();
      this.#cancelPoll?.();
      this.#cancelPoll = undefined;
    };
  }

  #onHint(hint: Hint): void {
    const { view, clock, timings } = this.context;
    if (this.#leads) this.roster?.refreshSoon(); // a new candidate is announcing itself
    const isKnown = view.latest !== undefined && compareVersions(view.latest, hint) >= 0;
    if (this.#leads || isKnown || this.#cancelPoll !== undefined) return;
    if (versionKey(view.latest) !== this.#knownVersion) this.#polls = 0;
    const staggerMs = Math.min(hint.standbyRank, MAX_STANDBY_RANK) * HEAD_START_MS;
    const backoffMs = Math.min(MIN_PAUSE_MS * 2 ** (this.#polls - IMMEDIATE_POLLS), timings.renewMs);
    const pauseMs =
      this.#polls < IMMEDIATE_POLLS ? staggerMs : Math.max(staggerMs, this.#polledAt + backoffMs - clock.now().mono);
    if (pauseMs > 0) this.#cancelPoll = clock.after(pauseMs, () => this.#poll());
    else this.#poll(hint);
  }

  #poll(named?: Announcement): void {
    const { view, clock } = this.context;
    this.#cancelPoll = undefined;
    this.#polledAt = clock.now().mono;
    this.#polls += 1;
    this.#knownVersion = versionKey(view.latest);
    this.wake(named);
  }
}
