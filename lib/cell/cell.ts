/**
 * One gateway's membership in a cell: it loads the state, follows the log, writes for its clients, and stops serving
 * when its lease lapses.
 */

import { hash } from 'node:crypto';
import { sleep } from '../base/clock.js';
import { isTenureError, isUnreadable, show, TenureError } from '../base/errors.js';
import { anySet, Latch } from '../base/latch.js';
import { backoffMs } from '../base/retry.js';
import { Appender } from './appender.js';
import type { Entry } from './batch.js';
import type { CellContext } from './context.js';
import { Silence } from './liveness.js';
import { OutOfStep, Replica } from './replica.js';
import type { Fold, Ran } from './replicated-state.js';
import { lastSnapshot, Snapshotter } from './snapshot/snapshotter.js';
import type { CellListener, CellView, SessionHandle, Then } from './types.js';

/** How often per lease a gateway checks sessions, other gateways and its own lease. */
const LOOKS_PER_LEASE = 30;

/** The components that belong to one loaded state. A new generation starts only when the state must be reloaded. */
interface Life<State, Command, Result, Event> {
  readonly replica: Replica<State, Command, Result, Event>;
  readonly snapshotter: Snapshotter<State, Command, Result, Event>;
  readonly appender: Appender<State, Command, Result, Event>;
  readonly silence: Silence;
  readonly end: Latch;
}

export class Cell<State, Command, Result, Event> implements CellView<State, Command, Result> {
  /** Undefined until the first state is loaded, which is before `open` resolves. */
  #life!: Life<State, Command, Result, Event>;
  /** The sessions that are attached to this gateway, whether or not their clients are still connected. */
  readonly #served = new Set<number>();
  private readonly context: CellContext<State, Command, Result, Event>;
  /** Set once clients can be served, or once `#openError` shows that they never will be. */
  readonly #isOpen = new Latch();
  #refusal: TenureError | undefined;
  readonly #closing = new Latch();
  /** Incremented whenever all clients are disconnected, so that their earlier requests get no response. */
  #era = 0;
  #running = Promise.resolve();

  /**
   * Loads the state and joins the cell. Resolves once clients can be served.
   *
   * @throws TenureError a permanent error such as `TableMissing`, or `MalformedRecord` for a log that this version
   * cannot read
   */
  static async open<S, C, R, E>(
    context: CellContext<S, C, R, E>,
    listener: CellListener<E>,
  ): Promise<Cell<S, C, R, E>> {
    const cell = new Cell(context, listener);
    cell.#running = cell.#run();
    await anySet(cell.#isOpen);
    if (cell.#refusal === undefined) return cell;
    await cell.close();
    throw cell.#refusal;
  }

  private constructor(
    private readonly given: CellContext<State, Command, Result, Event>,
    private readonly listener: CellListener<Event>,
  ) {
    this.context = { ...given, report: (error) => this.#report(error) };
  }

  get state(): State {
    return this.#life.replica.fold.state;
  }

  get index(): number {
    return this.#life.replica.fold.index;
  }

  /** The whole replicated state. Callers must not modify it. */
  get fold(): Fold<State, Command, Result, Event> {
    return this.#life.replica.fold;
  }

  get isServing(): boolean {
    return this.#life.appender.isTrusted;
  }

  openSession(ttlMs: number, secret: Uint8Array, then: Then<SessionHandle>): void {
    this.#submit({ do: 'open', ttlMs, hash: hashOf(secret) }, then);
  }

  attachSession(session: number, ttlMs: number, secret: Uint8Array, then: Then<SessionHandle>): void {
    const hash = hashOf(secret);
    // Unread requests on the session's old connection must not take effect after the attach is acknowledged.
    const isTheirs = this.#life.replica.fold.sessions.get(session)?.hash === hash;
    if (isTheirs && this.#served.delete(session)) this.#outside(() => this.listener.sessionLost(session, 'moved'));
    this.#submit({ do: 'attach', session, ttlMs, hash }, then);
  }

  endSession(session: number, then: Then<void>): void {
    this.#submit({ do: 'end', session }, then);
  }

  heard(session: number): boolean {
    return !this.#closing.isSet && this.#served.has(session) && this.#life.silence.hear(session);
  }

  write(session: number, command: Command, then: Then<Result>): void {
    this.#submit({ do: 'run', session, command }, then);
  }

  /** Submits an operator's entry, such as `upgrade`. */
  order<T>(entry: Entry<Command>, then: Then<T>): void {
    this.#submit(entry, then);
  }

  sync(then: () => void): void {
    const era = this.#era;
    const { replica, end } = this.#life;
    const { clock, timings, chance } = this.context;
    const readOn = async () => {
      for (let failures = 1; era === this.#era && !end.isSet; failures += 1) {
        try {
          await replica.catchUp();
          if (era === this.#era) this.#outside(then);
          return;
        } catch {
          // Not reported here: the polling and writing loops report the same failure.
          await sleep(clock, backoffMs(failures, timings.leaseMs / 3, chance.unit()), end);
        }
      }
    };
    void readOn();
  }

  /**
   * Handles a notification that a slot was written. Reads the log at once, unless the slot is known or the write in
   * flight will return it.
   */
  poke(slot = Number.POSITIVE_INFINITY): void {
    if (this.#life === undefined) return;
    const { replica, appender } = this.#life;
    if (slot > replica.fold.slot && slot !== appender.writing) replica.poke();
  }

  /** Leaves the cell. Sessions resume with their full timeout at whichever gateway their clients connect to. */
  async close(): Promise<void> {
    if (!this.#closing.isSet && this.#life !== undefined) {
      const { appender, end } = this.#life;
      this.#closing.set();
      if (appender.isTrusted) appender.submit({ do: 'leave', gateway: appender.gateway, accepted: 0 }, () => end.set());
      else end.set();
      await sleep(this.context.clock, this.context.timings.leaseMs, end);
      end.set();
      this.#hangUp();
    }
    this.#closing.set();
    await this.#running;
  }

  #submit<T>(entry: Entry<Command>, then: Then<T>): void {
    this.#life.appender.submit<T>(entry, (outcome) => {
      // After a pause, this gateway may have been evicted, and its sessions may have ended, without it knowing yet.
      if (this.isServing) this.#outside(() => then(outcome));
      else this.#hangUp();
    });
  }

  /**
   * Calls the protocol server. An exception must not propagate into `apply`, which would leave the state half updated.
   */
  #outside(call: () => void): void {
    try {
      call();
    } catch (cause) {
      const message = `A callback of ${this.context.title} failed and was ignored: ${show(cause)}`;
      this.context.report(new TenureError('ListenerFailed', message, { cause }));
    }
  }

  /** Loads and serves the state, and reloads it after each failure, until the cell is closed. */
  async #run(): Promise<void> {
    const { clock, timings, chance } = this.context;
    for (let failures = 1; !this.#closing.isSet; failures += 1) {
      const beganAt = clock.now().mono;
      try {
        const life = await this.#load();
        if (this.#closing.isSet) return; // `close` has already ended the previous generation
        this.#life = life;
        await this.#live(life);
      } catch (error) {
        if (!(error instanceof OutOfStep)) this.context.report(asFailure(this.context.title, error));
        if (clock.now().mono - beganAt > 10 * timings.leaseMs) failures = 1; // it was healthy for a long time
        await sleep(clock, backoffMs(failures, timings.leaseMs, chance.unit()), this.#closing);
      }
    }
  }

  /** @throws any error after which the state must be reloaded */
  async #live(life: Life<State, Command, Result, Event>): Promise<void> {
    const { appender, replica, snapshotter, end } = life;
    const isFirst = () => appender.isTrusted && appender.gateway === Math.min(...replica.fold.gateways.keys());
    // Clients that connected during the reload have used the previous state.
    if (this.#isOpen.isSet) this.#hangUp();
    const loops = [appender.run(end), replica.follow(end), snapshotter.run(end, isFirst), this.#look(life)];
    try {
      await Promise.all(loops);
    } finally {
      end.set();
      appender.closed();
      this.#hangUp();
      await Promise.allSettled(loops);
    }
  }

  async #load(): Promise<Life<State, Command, Result, Event>> {
    const { context } = this;
    const fold = await lastSnapshot(context);
    const replica = new Replica(context, fold, (ran: Ran<Command, Event>) => this.#ran(life, ran));
    const snapshotter = new Snapshotter(context, replica);
    const appender = new Appender(context, replica, snapshotter);
    const silence = new Silence(context.clock, context.timings, this.#lookMs);
    const life: Life<State, Command, Result, Event> = { replica, snapshotter, appender, silence, end: new Latch() };
    await replica.catchUp();
    fold.isCompared = true;
    return life;
  }

  /**
   * A permanent error makes `open` fail. After that it is only reported, and the cell waits until someone fixes the
   * cause.
   */
  #report(error: TenureError): void {
    const isFinal = error.permanent || isUnreadable(error);
    if (this.#isOpen.isSet || !isFinal) this.given.report(error);
    else {
      this.#refusal = error;
      this.#isOpen.set();
    }
  }

  get #lookMs(): number {
    return Math.max(1, Math.floor(this.context.timings.leaseMs / LOOKS_PER_LEASE));
  }

  async #look({ appender, replica, silence, end }: Life<State, Command, Result, Event>): Promise<void> {
    for (let wasTrusted = false; !end.isSet; ) {
      await sleep(this.context.clock, this.#lookMs, end);
      await sleep(this.context.clock, 0, end); // first read the pings that arrived during a pause
      const { isTrusted } = appender;
      if (isTrusted) this.#isOpen.set();
      if (wasTrusted && !isTrusted) this.#hangUp();
      const verdicts = silence.look(replica.fold, appender.gateway, wasTrusted && isTrusted);
      for (const verdict of verdicts) appender.submit(verdict, () => {});
      wasTrusted = isTrusted;
    }
  }

  /** Publishes an applied entry in this order: its events, changes of sessions, its response. */
  #ran(life: Life<State, Command, Result, Event>, ran: Ran<Command, Event>): void {
    if (life !== this.#life) return; // still loading, so no client has seen this state
    const { entry, outcome, events, index } = ran;
    if (events.length > 0) this.#outside(() => this.listener.events(events, index));
    if (outcome.ok) this.#followSessions(life, ran);
    const me = life.appender.gateway;
    life.appender.ran(ran);
    if (life.appender.isTrusted) this.#isOpen.set();
    if (entry.do === 'restore' && outcome.ok && outcome.value) this.#hangUp();
    if (entry.do === 'leave' && entry.gateway === me && !life.replica.fold.gateways.has(me)) {
      life.appender.closed();
      this.#hangUp();
    }
  }

  #followSessions({ appender, replica, silence }: Life<State, Command, Result, Event>, ran: Ran<Command, Event>): void {
    const { entry, outcome, gateway } = ran;
    if (entry.do === 'open' || entry.do === 'attach') {
      const { id } = (outcome as { value: SessionHandle }).value;
      if (gateway === appender.gateway) {
        this.#served.add(id);
        silence.begin(id, replica.fold.sessions.get(id)!.epoch, entry.do === 'attach');
      } else if (this.#served.delete(id)) this.#outside(() => this.listener.sessionLost(id, 'moved'));
    } else if (entry.do === 'end') this.#served.delete(entry.session);
    else if (entry.do === 'expire' && this.#served.delete(entry.session)) {
      this.#outside(() => this.listener.sessionLost(entry.session, 'expired'));
    }
  }

  #hangUp(): void {
    this.#era += 1;
    this.#served.clear();
    this.#life.appender.forget();
    this.#outside(() => this.listener.hangUp());
  }
}

/**
 * The log stores only the hash of a session's secret, so read access to the table is not enough to take over a session.
 */
const hashOf = (secret: Uint8Array): string => hash('sha256', secret, 'base64url').slice(0, 22);

function asFailure(title: string, cause: unknown): TenureError {
  if (isTenureError(cause)) return cause;
  return new TenureError('RequestFailed', `The ${title} failed and is reloading its state: ${show(cause)}`);
}
