/** Lets the callers of one candidate campaign one at a time, until it is closed. */
import { TenureError } from '../../base/errors.js';
import { anySet, firstOf, Latch, type ReadonlyLatch } from '../../base/latch.js';
import type { Context } from '../context.js';
import { campaignListeners } from './campaign-listeners.js';
import type { Candidate } from './candidate.js';

export class Admission {
  /** Set when the campaign in progress has ended. Undefined if there is none. */
  #ended: ReadonlyLatch | undefined;

  constructor(
    private readonly context: Context,
    private readonly candidate: Candidate,
    readonly closed: ReadonlyLatch,
  ) {}

  /**
   * Admits a campaign. The caller must call `finish` at its end.
   * @throws TenureError `Closed` or `Busy`
   */
  start(signal: AbortSignal | undefined): { stop: ReadonlyLatch; finish: () => void } {
    const { election, id, guardian } = this.context;
    if (this.closed.isSet) throw closedError(election, id);
    if (this.#ended !== undefined || this.candidate.leads) throw busyError(election, id);
    campaignListeners.notify((listener) => listener(this.context));
    guardian?.start();
    const stop = firstOf(signal, this.closed);
    const ended = new Latch();
    this.#ended = ended;
    const finish = () => {
      this.#ended = undefined;
      stop.release();
      ended.set();
    };
    return { stop, finish };
  }

  /** Resolves at the end of the campaign in progress, if there is one. */
  get ended(): Promise<unknown> | undefined {
    return this.#ended && anySet(this.#ended);
  }
}

export const closedError = (election: string, id: string): TenureError =>
  new TenureError('Closed', `Election "${election}" of candidate ${id} is closed: create a new Election.`);

const busyError = (election: string, id: string): TenureError =>
  new TenureError(
    'Busy',
    `Candidate ${id} is already campaigning in election "${election}": one run() or campaign() at a time. Wait for it, ` +
      'or resign its leadership. A job or other work needs an Election with a name of its own.',
  );
