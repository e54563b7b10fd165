/** A gateway's part in a cell: it loads the state, follows the log, writes for its clients, and says when it may not answer them. */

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

/** Of a lease: how often a gateway looks who is silent, itself included. */
const LOOKS_PER_LEASE = 30;

/** All that belongs to one loaded state. As a rule there is one for as long as the process runs. */
interface Life<State, Command, Result, Event> {
  readonly replica: Replica<State, Command, Result, Event>;
  readonly snapshotter: Snapshotter<State, Command, Result, Event>;
  readonly appender: Appender<State, Command, Result, Event>;
  readonly silence: Silence;
  readonly end: Latch;
}

export class Cell<State, Command, Result, Event> implements CellView<State, Command, Result> {
  /** Undefined until the first state is loaded: before the cell is open. */
  #life!: Life<State, Command, Result, Event>;
  /** The sessions whose clients are connected here, or were. */
  readonly #served = new Set<number>();
  private readonly context: CellContext<State, Command, Result, Event>;
  /** Clients can be served, or never will be: `refusal` says why. */
  readonly #isOpen = new Latch();
  #refusal: TenureError | undefined;
  readonly #closing = new Latch();
  /** One higher each time all clients are hung up on: what they had asked for before gets no answer. */
  #era = 0;
  #running = Promise.resolve();

  /**
   * Loads the state and takes part. Resolves once clients can be served.
   *
   * @throws TenureError a permanent failure, such as `TableMissing`; or `MalformedRecord` for a log that this version does not know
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

  /** All that the log says. Change nothing in it. */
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
    // What its client had sent over an older connection, and nobody has read yet, must not take effect after the answer to this.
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

  /** Writes what an operator asks for. */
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
          // Those who follow the log and write to it say what fails.
          await sleep(clock, backoffMs(failures, timings.leaseMs / 3, chance.unit()), end);
        }
      }
    };
    void readOn();
  }

  /** Somebody says that this slot was written. This gateway looks at once, unless it has it, or is about to learn it by a refusal. */
  poke(slot = Number.POSITIVE_INFINITY): void {
    if (this.#life === undefined) return;
    const { replica, appender } = this.#life;
    if (slot > replica.fold.slot && slot !== appender.writing) replica.poke();
  }

  /** Leaves the cell. Sessions go on at the gateways to which their clients connect next, with all of their time. */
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
      // After a pause it may still have to learn that the others have closed it, and what became of its sessions.
      if (this.isServing) this.#outside(() => then(outcome));
      else this.#hangUp();
    });
  }

  /** Calls a head. What it throws must not reach the state, which would be left half changed. */
  #outside(call: () => void): void {
    try {
      call();
    } catch (cause) {
      const message = `A callback of ${this.context.title} failed and was ignored: ${show(cause)}`;
      this.context.report(new TenureError('ListenerFailed', message, { cause }));
    }
  }

  /** One life after another, until it is closed. */
  async #run(): Promise<void> {
    const { clock, timings, chance } = this.context;
    for (let failures = 1; !this.#closing.isSet; failures += 1) {
      const beganAt = clock.now().mono;
      try {
        const life = await this.#load();
        if (this.#closing.isSet) return; // `close` has ended the life before
        this.#life = life;
        await this.#live(life);
      } catch (error) {
        if (!(error instanceof OutOfStep)) this.context.report(asFailure(this.context.title, error));
        if (clock.now().mono - beganAt > 10 * timings.leaseMs) failures = 1; // it was well for long
        await sleep(clock, backoffMs(failures, timings.leaseMs, chance.unit()), this.#closing);
      }
    }
  }

  /** @throws what makes its state useless */
  async #live(life: Life<State, Command, Result, Event>): Promise<void> {
    const { appender, replica, snapshotter, end } = life;
    const isFirst = () => appender.isTrusted && appender.gateway === Math.min(...replica.fold.gateways.keys());
    // Clients that came while it was loaded have asked a state that is gone.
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
    const life = { replica, snapshotter, appender, silence, end: new Latch() };
    await replica.catchUp();
    fold.isCompared = true;
    return life;
  }

  /** What does not pass by itself is thrown to those who open the cell. Later it is reported like all else, and the cell waits for its repair. */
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
      await sleep(this.context.clock, 0, end); // what clients have sent during a pause is read before anybody is judged
      const { isTrusted } = appender;
      if (isTrusted) this.#isOpen.set();
      if (wasTrusted && !isTrusted) this.#hangUp();
      const verdicts = silence.look(replica.fold, appender.gateway, wasTrusted && isTrusted);
      for (const verdict of verdicts) appender.submit(verdict, () => {});
      wasTrusted = isTrusted;
    }
  }

  /** An entry has run: events first, then what became of sessions, then the answer. */
  #ran(life: Life<State, Command, Result, Event>, ran: Ran<Command, Event>): void {
    if (life !== this.#life) return; // it is being loaded: nobody here has seen anything yet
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

/** The log has the hash of a session's secret alone: reading the table is not enough to take a session over. */
const hashOf = (secret: Uint8Array): string => hash('sha256', secret, 'base64url').slice(0, 22);

function asFailure(title: string, cause: unknown): TenureError {
  if (isTenureError(cause)) return cause;
  return new TenureError('RequestFailed', `The ${title} failed, and reloads its state: ${show(cause)}`);
}
