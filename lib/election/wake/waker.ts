/**
 * Standbys that hear of a vacancy look at once (section 6, wake). A datagram is a hint: lost, it costs what polling costs;
 * forged, it causes a look, and fewer and fewer of them while nothing comes of it (S11, S12).
 */
import { TenureError } from '../../base/errors.js';
import { compareVersions, type Version, versionKey } from '../../lease/record.js';
import type { Context } from '../context.js';
import type { Roster } from '../roster/roster.js';
import type { Listener } from './datagrams.js';
import type { Hint } from './hint.js';

/** A leader sends two to the candidate that comes next: when it begins to give the office back, and when it is done. */
const LOOKS_AT_ONCE = 2;
/** After them, no two looks that hints have caused are closer than this. */
const LEAST_PAUSE_MS = 50;
/** Time for those that come before to take the office. A candidate that polls later finds it taken, and delays nobody. */
const TURN_MS = 25;
const MOST_TURNS = 5;

export class Waker {
  /** How many looks hints have caused since the version that is known was first seen. */
  #looks = 0;
  #lookedAt = Number.NEGATIVE_INFINITY;
  /** The version that was known when a hint last caused a look. */
  #knew: string | undefined;
  /** Calls off the look that a hint has caused; undefined if none is planned. */
  #callOff: (() => void) | undefined;

  /** @param look looks at the record now, for the version that was named if this candidate comes next */
  constructor(
    private readonly context: Context,
    private readonly roster: Roster,
    private readonly look: (named?: Version) => void,
  ) {
    const { emitter, datagrams, view, standbys, election } = context;
    emitter.on('released', ({ released }) => {
      const record = view.latest;
      if (!released || record === undefined) return;
      // The candidate that it was handed to, or is reserved for, comes first.
      const isMeant = ({ id }: Listener) => id === (record.holder ?? record.successor);
      const others = [...standbys.listening].sort((a, b) => Number(isMeant(b)) - Number(isMeant(a)));
      const addresses = others.map(({ wakeAt }) => wakeAt);
      datagrams.send({ election, ...record }, addresses);
    });
  }

  /** Listens from now on, until the way to stop it is called. */
  listen(): () => void {
    const { datagrams, emitter, election } = this.context;
    datagrams.listen(
      (hint) => this.#heard(hint),
      () => this.roster.reachable(),
      (cause) => {
        const message =
          `Candidate ${this.context.id} of election "${election}" cannot listen for wake datagrams: ${cause.message}. It polls, ` +
          'as without them. Give `wake` a port that is free.';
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
    if (this.roster.leads) this.roster.refreshSoon(); // a newcomer says that it is there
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
