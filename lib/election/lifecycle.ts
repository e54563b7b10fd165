/** The parts of one election, from their wiring to their close. Between the two, it stands for office one call at a time. */
import { firstOf, Latch, type Once } from '../base/latch.js';
import type { Version } from '../lease/record.js';
import { Candidate } from './campaign/candidate.js';
import type { Context } from './context.js';
import { Observer } from './observer.js';
import { Roster } from './roster/roster.js';
import { busyError, closedError, notElected } from './term/ended-errors.js';
import type { Leadership } from './term/leadership.js';
import { Waker } from './wake/waker.js';

export class Lifecycle {
  readonly roster: Roster | undefined;
  readonly candidate: Candidate;
  readonly observer: Observer;
  readonly #closed = new Latch();
  #standing: Promise<unknown> | undefined;
  #closing: Promise<void> | undefined;

  constructor(private readonly context: Context) {
    const { rosterStore, succession, wake, emitter } = context;
    const isListed = succession !== undefined || wake !== undefined;
    this.roster = isListed && rosterStore ? new Roster(context, rosterStore, succession) : undefined;
    if (wake !== undefined && this.roster !== undefined) {
      const waker = new Waker(context, this.roster, (named) => this.wake(named));
      this.roster.listen = () => waker.listen();
    }
    this.candidate = new Candidate(context, this.roster);
    this.observer = new Observer(context, () => this.#isInformed(), this.#closed);
    emitter.on('state', () => {
      if (!this.#isInformed()) this.observer.wake();
    });
  }

  get leads(): boolean {
    const { term } = this.candidate;
    return term !== undefined && term.over === undefined;
  }

  /** One run or campaign at a time; a leadership by campaign counts until it is over. */
  async stand<T>(how: (stop: Once) => Promise<T>, signal: AbortSignal | undefined): Promise<T> {
    if (this.#closed.isSet) throw closedError(this.context.election, this.context.id);
    if (this.#standing !== undefined || this.leads) throw busyError(this.context.election, this.context.id);
    this.context.guardian?.start();
    const stop = firstOf(signal, this.#closed);
    const standing = how(stop);
    this.#standing = standing;
    try {
      return await standing;
    } finally {
      this.#standing = undefined;
      stop.release();
    }
  }

  /** Stands until the office is won. It stays on the roster until that term is over. */
  async campaign(keepTrying: boolean, signal: AbortSignal | undefined): Promise<Leadership> {
    let leave: (() => void) | undefined;
    const standing = this.stand((stop) => {
      leave = this.roster?.enter();
      return this.candidate.elect({ stop, keepTrying });
    }, signal);
    const led = await standing.catch((error) => {
      leave?.();
      throw error;
    });
    if (led === undefined) {
      leave?.();
      const ended = signal?.aborted ? signal.reason : closedError(this.context.election, this.context.id);
      throw notElected(this.context.election, ended, this.candidate.failure);
    }
    led.term.ended.onceSet(() => {
      this.candidate.idle();
      leave?.();
    });
    return led.leadership;
  }

  /** @param named the version that a datagram has named, if one did */
  wake(named?: Version): void {
    this.candidate.wake(named);
    this.observer.wake();
  }

  close(): Promise<void> {
    this.#closing ??= this.#close();
    return this.#closing;
  }

  async #close(): Promise<void> {
    this.#closed.set();
    await this.candidate.close();
    await this.#standing?.catch(() => {});
    await this.candidate.close(); // a leadership that began while its campaign was being stopped
    this.candidate.idle('closed');
    await this.roster?.left();
    this.context.guardian?.close();
    this.context.lent?.release();
  }

  /** A candidate that stands reads the record anyway: the observer need not. */
  #isInformed(): boolean {
    return ['standby', 'contending', 'leading'].includes(this.candidate.state);
  }
}
