/**
 * Sends wake-up datagrams after a release, and polls when one arrives. A lost datagram falls back to normal polling.
 * Forged ones cause polls with exponential backoff (hints are harmless; bounded traffic).
 */
import { TenureError } from '../../base/errors.js';
import { compareVersions, type Version, versionKey } from '../../lease/record.js';
import type { Context } from '../context.js';
import type { Roster } from '../roster/roster.js';
import type { Listener } from './datagrams.js';
import type { Hint } from './hint.js';

/** The leader sends the next candidate two datagrams: one when the release starts, and one when it is done. */
const LOOKS_AT_ONCE = 2;
/** The minimum delay between further polls caused by hints. It doubles. */
const LEAST_PAUSE_MS = 50;
/** The head start of each earlier candidate. Later ones then find the lease taken, and do not compete for it. */
const TURN_MS = 25;
const MOST_TURNS = 5;

export class Waker {
  /** The number of polls that hints have caused since the current version was first seen. */
  #looks = 0;
  #lookedAt = Number.NEGATIVE_INFINITY;
  /** The version that was current when a hint last caused a poll. */
  #knew: string | undefined;
  /** Cancels the poll that a hint has scheduled; undefined if there is none. */
  #callOff: (() => void) | undefined;

  /** @param wake polls now. It gets the announced version if this candidate is next */
  constructor(
    private readonly context: Context,
    private readonly roster: Roster,
    private readonly look: (named?: Version) => void,
  ) {
    const { emitter, datagrams, view, standbys, election } = context;
    emitter.on('released', ({ released }) => {
      const record = view.latest;
      if (!released || record === undefined) return;
      // The new holder or the named successor goes first.
      const isMeant = ({ id }: Listener) => id === (record.holder ?? record.successor);
      const others = [...standbys.listening].sort((a, b) => Number(isMeant(b)) - Number(isMeant(a)));
      const addresses = others.map(({ wakeAt }) => wakeAt);
      datagrams.send({ election, ...record }, addresses);
    });
  }

  /** Starts listening. Returns a function that stops. */
  listen(): () => void {
    const { datagrams, emitter, election } = this.context;
    datagrams.listen(
      (hint) => this.#heard(hint),
      () => this.roster.reachable(),
      (cause) => {
        const message =
          `Candidate ${this.context.id} of election "${election}" cannot listen for wake datagrams: ${cause.message}. It falls ` +
          'back to polling. Give `wake` a free port.';
        emitter.emit('error', new TenureError('WakeFailed', message, { cause }));
      },
    );
    return () => {
      datagrams.close();
      this.#callOff?.();
      this.#callOff = undefined;
    };
  }

  #heard(hint: Hint): void {
    const { view, clock, timings } = this.context;
    if (this.roster.leads) this.roster.refreshSoon(); // a new candidate is announcing itself
    const isKnown = view.latest !== undefined && compareVersions(view.latest, hint) >= 0;
    if (this.roster.leads || isKnown || this.#callOff !== undefined) return;
    if (versionKey(view.latest) !== this.#knew) this.#looks = 0;
    const turnMs = Math.min(hint.turn, MOST_TURNS) * TURN_MS;
    const restMs = Math.min(LEAST_PAUSE_MS * 2 ** (this.#looks - LOOKS_AT_ONCE), timings.renewMs);
    const pauseMs = this.#looks < LOOKS_AT_ONCE ? turnMs : Math.max(turnMs, this.#lookedAt + restMs - clock.now().mono);
    if (pauseMs > 0) this.#callOff = clock.after(pauseMs, () => this.#look());
    else this.#look(hint);
  }

  #look(named?: Version): void {
    const { view, clock } = this.context;
    this.#callOff = undefined;
    this.#lookedAt = clock.now().mono;
    this.#looks += 1;
    this.#knew = versionKey(view.latest);
    this.look(named);
  }
}
