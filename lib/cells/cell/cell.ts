/**
 * One gateway's membership in a cell: it loads the state, follows the log, writes for its clients, and stops serving
 * when its lease lapses.
 *
 * The effect of each failure:
 *
 * - a gateway can neither reach the table nor relay: it disconnects its clients within a lease, or within three if it
 *   still reaches the writer.
 * - the table throttles: the cell slows down; a gateway loses its lease only if no write is accepted for 2 s.
 * - a gateway pauses until its next slot is trimmed or overwritten: it reloads the latest snapshot.
 * - a replica diverges: each slot carries a digest of all earlier results, so it reports `StateDiverged` and reloads.
 */

import { hash } from 'node:crypto';
import { type Instant, sleep } from '../../base/clock.js';
import { internalError, isBug, isTenureError, isUnreadable, show, TenureError } from '../../base/errors.js';
import { anySet, Latch } from '../../base/latch.js';
import { backoffMs } from '../../base/retry.js';
import { describeThrown } from '../../base/thrown.js';
import { elapsedForHolder } from '../../lease/timing.js';
import type { Slot } from '../../log/store.js';
import type { CellContext } from './context.js';
import { AgeRecords } from './liveness/ages.js';
import { Disruptions } from './liveness/disruptions.js';
import { FailureDetector } from './liveness/liveness.js';
import type { MachineTypes } from './machine.js';
import { Peers } from './peers/peers.js';
import { Relay } from './peers/relay.js';
import { incomplete, recover, repaired } from './recovery/recovery.js';
import { type SnapshotHealth, Snapshotter } from './snapshot/snapshotter.js';
import { type Entry, type SlotBody, storedBytesOf } from './state/batch.js';
import { OutOfSync, Replica } from './state/replica.js';
import type { AppliedEntry, ReplicatedState } from './state/replicated-state.js';
import { persistentLog } from './storage/persistent-log.js';
import { Trimmer } from './storage/trimmer.js';
import type { CellListener, CellView, OutcomeCallback, SessionHandle, WriteOptions } from './types.js';
import { Appender } from './writing/appender.js';
import { Background } from './writing/background.js';
import { Stopped } from './writing/pace.js';
import { Pacer } from './writing/pacing.js';

/** How often per lease a gateway checks sessions, other gateways and its own lease. */
const CHECKS_PER_LEASE = 30;
/** A write that takes longer is a delay. The client of a TTL check may have only a second to spare. */
const LATE_WRITE_MS = 300;

/** The components that belong to one loaded state. A new generation starts only when the state must be reloaded. */
interface Generation<M extends MachineTypes> {
  readonly replica: Replica<M>;
  readonly snapshotter: Snapshotter<M>;
  readonly appender: Appender<M>;
  readonly peers: Peers<M>;
  readonly pacer: Pacer;
  readonly trimmer: Trimmer;
  readonly detector: FailureDetector;
  readonly ageRecords: AgeRecords;
  readonly end: Latch;
}

export class Cell<M extends MachineTypes = MachineTypes> implements CellView<M['state'], M['command'], M['result']> {
  readonly disruptions: Disruptions;
  /** Undefined until the first state is loaded, which is before `open` resolves. */
  #generation!: Generation<M>;
  /** The sessions that are attached to this gateway, whether or not their clients are still connected. */
  readonly #served = new Set<number>();
  private readonly context: CellContext<M>;
  readonly #relay: Relay | undefined;
  /** Set once clients can be served, or once `#openError` shows that they never will be. */
  readonly #isOpen = new Latch();
  #openError: TenureError | undefined;
  readonly #closing = new Latch();
  /** Incremented whenever all clients are disconnected, so that their earlier requests get no response. */
  #disconnects = 0;
  /** When liveness was last checked, and how late the recent checks were. */
  #checked = { at: 0, blockedMs: 0 };
  #isLapseReported = false;
  /** Whether the last state that was loaded is one that the log has had, even if it is out of date. */
  #isStateSound = false;
  /** The last renewal of the lease before the state was reloaded. */
  #renewedAt: Instant | undefined;
  #running = Promise.resolve();

  /**
   * Loads the state and joins the cell. Resolves once clients can be served.
   *
   * @throws TenureError a permanent error such as `TableMissing`, or `MalformedRecord` for a log that this version
   * cannot read
   */
  static async open<M extends MachineTypes>(
    context: CellContext<M>,
    listener: CellListener<M['event']>,
  ): Promise<Cell<M>> {
    const cell = new Cell(context, listener);
    cell.#running = cell.#run();
    await anySet(cell.#isOpen);
    if (cell.#openError === undefined) return cell;
    await cell.close();
    throw cell.#openError;
  }

  private constructor(
    private readonly given: CellContext<M>,
    private readonly listener: CellListener<M['event']>,
  ) {
    const report = (error: TenureError) => this.#report(error);
    const relay = given.transport && new Relay({ ...given, report });
    this.#relay = relay;
    this.disruptions = new Disruptions(given.clock, given.timings, (message) =>
      report(new TenureError('MembershipLost', message)),
    );
    const log = persistentLog({ ...given, log: relay?.log ?? given.log }, this.disruptions);
    this.context = { ...given, log, relay, report };
  }

  get state(): M['state'] {
    return this.#generation.replica.replicated.state;
  }

  get index(): number {
    return this.#generation.replica.replicated.index;
  }

  get version(): number {
    return this.replicated.version;
  }

  /** The whole replicated state. Callers must not modify it. */
  get replicated(): ReplicatedState<M> {
    return this.#generation.replica.replicated;
  }

  get isServing(): boolean {
    return this.#generation.appender.hasLease;
  }

  get hasLostTable(): boolean {
    return !this.isServing && !this.#closing.isSet && !this.#generation.end.isSet && !this.#wasBlocked;
  }

  get stateAgeMs(): number {
    const renewedAt = this.#generation.appender.renewedAt ?? this.#renewedAt;
    if (renewedAt === undefined || !this.#isStateSound) return Number.POSITIVE_INFINITY;
    return elapsedForHolder(renewedAt, this.context.clock.now());
  }

  get health(): SnapshotHealth {
    return this.#generation.snapshotter.health;
  }

  get gateway(): number {
    return this.#generation.appender.gateway;
  }

  get gateways(): CellView<M['state'], M['command'], M['result']>['gateways'] {
    return this.replicated.gateways;
  }

  /** Whether this gateway forwards its writes to another, and how many of those that it would prefer do not answer. */
  get forwarding(): { readonly isForwarding: boolean; readonly unreachableWriters: number } {
    const { forwarder } = this.#generation.peers;
    return { isForwarding: forwarder?.writer !== undefined, unreachableWriters: forwarder?.unreachableWriters ?? 0 };
  }

  /** Whether this gateway reaches the table only through another. */
  get isRelaying(): boolean {
    return this.#relay?.isRelaying === true;
  }

  get queuedBytes(): number {
    return this.#generation.appender.queuedBytes;
  }

  queuedBytesOf(flow: unknown): number {
    return this.#generation.appender.queuedBytesOf(flow);
  }

  openSession(ttlMs: number, secret: Uint8Array, callback: OutcomeCallback<SessionHandle>, client?: string): void {
    this.#submit({ do: 'open', ttlMs, hash: hashOf(secret), ...(this.replicated.sharesSlots && { client }) }, callback);
  }

  attachSession(
    session: number,
    ttlMs: number,
    secret: Uint8Array,
    callback: OutcomeCallback<SessionHandle>,
    client?: string,
  ): void {
    const hash = hashOf(secret);
    // Unread requests on the session's old connection must not take effect after the attach is acknowledged.
    const isTheirs = this.#generation.replica.replicated.sessions.get(session)?.hash === hash;
    if (isTheirs && this.#served.delete(session)) this.#callServer(() => this.listener.sessionLost(session, 'moved'));
    this.#submit({ do: 'attach', session, ttlMs, hash, ...(this.replicated.sharesSlots && { client }) }, callback);
  }

  endSession(session: number, callback: OutcomeCallback<void>): void {
    this.#submit({ do: 'end', session }, callback);
  }

  keepAlive(session: number): boolean {
    return !this.#closing.isSet && this.#served.has(session) && this.#generation.detector.recordActivity(session);
  }

  write(session: number, command: M['command'], callback: OutcomeCallback<M['result']>, options?: WriteOptions): void {
    this.#submit({ do: 'run', session, command }, callback, options);
  }

  /** Submits an operator's entry, such as `upgrade`. */
  submit<T>(entry: Entry<M['command']>, callback: OutcomeCallback<T>): void {
    this.#submit(entry, callback);
  }

  sync(callback: () => void): void {
    const disconnects = this.#disconnects;
    const { replica, end } = this.#generation;
    const { clock, timings, random } = this.context;
    const readOn = async () => {
      for (let failures = 1; disconnects === this.#disconnects && !end.isSet; failures += 1) {
        try {
          await replica.catchUp();
          if (disconnects === this.#disconnects) this.#callServer(callback);
          return;
        } catch {
          // Not reported here: the polling and writing loops report the same failure.
          await sleep(clock, backoffMs(failures, timings.leaseMs / 3, random.unit()), end);
        }
      }
    };
    void readOn();
  }

  /**
   * Handles a notification that a slot was written. Reads the log, unless the slot is known or the write in flight will
   * return it.
   * @param from the sender's address
   */
  notify(slot = Number.POSITIVE_INFINITY, from?: string): void {
    if (this.#generation === undefined) return;
    const { replica, appender } = this.#generation;
    if (slot > replica.replicated.slot && slot !== appender.writing) replica.notifications.receive(slot, from);
  }

  /** Handles a frame from another gateway. Returns false, and ignores it, unless a member sent it and it is new. */
  receive(frame: Buffer): boolean {
    return this.#generation?.peers.receive(frame) ?? false;
  }

  /** Called when the connection to another gateway has failed, so that a batch need not wait for its timeout. */
  onUnreachable(address: string): void {
    this.#generation?.peers.onUnreachable(address);
  }

  /** Leaves the cell. Sessions resume with their full timeout at whichever gateway their clients connect to. */
  async close(): Promise<void> {
    if (!this.#closing.isSet && this.#generation !== undefined) {
      const { appender, end } = this.#generation;
      this.#closing.set();
      if (appender.hasLease) appender.submit({ do: 'leave', gateway: appender.gateway, accepted: 0 }, () => end.set());
      else end.set();
      await sleep(this.context.clock, this.context.timings.leaseMs, end);
      end.set();
      this.#hangUp();
    }
    this.#closing.set();
    await this.#running;
  }

  #submit<T>(entry: Entry<M['command']>, callback: OutcomeCallback<T>, options?: WriteOptions): void {
    const onOutcome: OutcomeCallback<T> = (outcome) => {
      // After a pause, this gateway may have been evicted, and its sessions may have ended, without it knowing yet.
      if (this.isServing) this.#callServer(() => callback(outcome));
      else this.#onLapse();
    };
    this.#generation.appender.submit(entry, onOutcome, options);
  }

  /**
   * Calls the protocol server. An exception must not propagate into `apply`, which would leave the state half updated.
   */
  #callServer(call: () => void): void {
    try {
      call();
    } catch (cause) {
      const message = `A callback of ${this.context.title} failed and was ignored: ${describeThrown(cause)}`;
      this.context.report(new TenureError('ListenerFailed', message, { cause }));
    }
  }

  /** Loads and serves the state, and reloads it after each failure, until the cell is closed. */
  async #run(): Promise<void> {
    const { clock, timings, random } = this.context;
    for (let failures = 1; !this.#closing.isSet; failures += 1) {
      const startedAt = clock.now().mono;
      let isLoaded = false;
      try {
        const generation = await this.#load();
        if (this.#closing.isSet) return; // `close` has already ended the previous generation
        this.#generation = generation;
        isLoaded = true;
        this.#isStateSound = true;
        await this.#serve(generation);
      } catch (error) {
        if (error instanceof Stopped) continue;
        if (isLoaded) this.#isStateSound = error instanceof OutOfSync || isTenureError(error, 'MalformedRecord');
        if (!(error instanceof OutOfSync)) this.context.report(asFailure(this.context.title, error));
        else if (isLoaded && this.#isOpen.isSet) this.context.report(fellBehind(this.context.title));
        if (clock.now().mono - startedAt > 10 * timings.leaseMs) failures = 1; // it was healthy for a long time
        await sleep(clock, backoffMs(failures, timings.leaseMs, random.unit()), this.#closing);
      }
    }
  }

  /** @throws any error after which the state must be reloaded */
  async #serve(generation: Generation<M>): Promise<void> {
    const { appender, replica, snapshotter, peers, pacer, trimmer, end } = generation;
    const pace = new Background(this.context, pacer, end);
    const isFirst = () => {
      const first = Math.min(...replica.replicated.gateways.keys());
      // If it relays, the gateway that serves it takes over its work on the table.
      const isMine = appender.gateway === first || this.#relay?.serves(first) === true;
      return appender.hasLease && isMine && !this.isRelaying;
    };
    // Clients that connected during the reload have used the previous state.
    if (this.#isOpen.isSet) this.#hangUp();
    const loops = [
      appender.run(end),
      replica.follow(
        end,
        () => peers.pollPauseMs,
        () => this.disruptions.onSkippedPoll(),
      ),
      peers.run(end),
      snapshotter.run(end, isFirst, () => appender.gateway),
      snapshotter.followWhileRelaying(end),
      snapshotter.sweep(end, pace),
      trimmer.run(end, pace, isFirst),
      this.#checkLiveness(generation),
    ];
    try {
      await Promise.all(loops);
    } finally {
      end.set();
      this.#renewedAt = appender.renewedAt ?? this.#renewedAt;
      peers.reset();
      appender.onEvicted();
      this.#hangUp();
      await Promise.allSettled(loops);
    }
  }

  async #load(): Promise<Generation<M>> {
    const { context } = this;
    if (context.beforeLoad !== undefined) await context.beforeLoad();
    const pacer = new Pacer(context);
    const pace = new Background(context, pacer, this.#closing);
    const held = this.#isStateSound ? () => this.replicated.copy() : undefined;
    const recovered = await recover(context, { pace, held });
    const { replicated, isComplete, damage, pointer } = recovered;
    if (damage.length > 0) await pace.run(async () => context.snapshots.requestRepair?.());
    if (!isComplete) throw incomplete(recovered);
    if (damage.length > 0) {
      const message = `${damage.join(' ')} This gateway has loaded the whole state in another way, and a new snapshot will follow.`;
      context.report(repaired(message));
    }
    const replica = new Replica(
      context,
      replicated,
      (applied: AppliedEntry<M['command'], M['event']>) => this.#onApplied(generation, applied),
      (slot, body) => this.#onSlot(generation, slot, body),
      (): boolean => appender.hasLease,
    );
    const snapshotter = new Snapshotter(context, replica, pacer, pointer);
    const trimmer = new Trimmer(
      context,
      () => replicated.slot,
      () => snapshotter.covered,
    );
    const peers: Peers<M> = new Peers(context, replica, () => appender, this.#relay);
    const detector = new FailureDetector(context.clock, context.timings, this.#checkIntervalMs, this.disruptions);
    const ageRecords = new AgeRecords(context, replicated, this.disruptions, detector);
    const takeAges = () => ageRecords.take(this.#closing.isSet);
    const appender = new Appender(context, replica, snapshotter, peers, pacer, this.disruptions, takeAges);
    const generation: Generation<M> = {
      replica,
      snapshotter,
      appender,
      peers,
      pacer,
      trimmer,
      detector,
      ageRecords,
      end: new Latch(),
    };
    await pace.run(() => replica.catchUp());
    replicated.verifyDigests = true;
    ageRecords.onLoaded();
    return generation;
  }

  /**
   * A permanent error makes `open` fail. After that it is only reported, and the cell waits until someone fixes the
   * cause.
   */
  #report(error: TenureError): void {
    const isPermanent = error.permanent || (isUnreadable(error) && !error.details.isRepaired);
    if (this.#isOpen.isSet || !isPermanent) this.given.report(error);
    else {
      this.#openError = error;
      this.#isOpen.set();
    }
  }

  get #checkIntervalMs(): number {
    return Math.max(1, Math.floor(this.context.timings.leaseMs / CHECKS_PER_LEASE));
  }

  async #checkLiveness({ appender, replica, detector, end }: Generation<M>): Promise<void> {
    const { clock } = this.context;
    this.#checked = { at: clock.now().mono, blockedMs: 0 };
    for (let hadLease = false; !end.isSet;) {
      await sleep(clock, this.#checkIntervalMs, end);
      await sleep(this.context.clock, 0, end); // first read the pings that arrived during a pause
      this.#checked = { at: clock.now().mono, blockedMs: this.#blockedMs };
      const { hasLease } = appender;
      if (hasLease) this.#isOpen.set();
      if (hasLease) this.#isLapseReported = false;
      if (hadLease && !hasLease) this.#onLapse();
      if (appender.checkWaitingMs() > LATE_WRITE_MS) this.disruptions.onOwn('delay');
      if (!hasLease && this.#isOpen.isSet && !this.#closing.isSet) this.disruptions.onOwn('interruption');
      const proposals = detector.check(replica.replicated, appender.gateway, hadLease && hasLease);
      for (const proposal of proposals) appender.submit(proposal, () => {});
      hadLease = hasLease;
    }
  }

  /** The recent delays of the liveness checks, each of which fades within as long again. */
  get #blockedMs(): number {
    const { at, blockedMs } = this.#checked;
    const intervalMs = this.#checkIntervalMs;
    return Math.max(0, blockedMs - intervalMs) + Math.max(0, this.context.clock.now().mono - at - intervalMs);
  }

  /** Whether those delays explain a lapse of the lease. */
  get #wasBlocked(): boolean {
    return this.#blockedMs > this.context.timings.leaseMs / 4;
  }

  /** Disconnects all clients because the lease has lapsed, and reports why. */
  #onLapse(): void {
    this.#hangUp();
    if (this.#isLapseReported || this.#closing.isSet || this.#generation.end.isSet) return;
    this.#isLapseReported = true;
    const { title, timings } = this.context;
    const { gateway } = this;
    const blockedMs = this.#blockedMs;
    const cause = this.#wasBlocked
      ? 'The process was paused or its event loop was blocked: check its CPU and memory'
      : 'Its writes failed or were slow: check the errors before this one, and whether the table throttles';
    const message =
      `This gateway ${gateway === 0 ? 'was evicted from' : 'lost its lease in'} ${title} and disconnected its clients, because the log ` +
      `accepted none of its heartbeats within ${timings.leaseMs} ms. ${cause}. It serves again as soon as it can write.`;
    this.context.report(new TenureError('MembershipLost', message, { details: { blockedMs: Math.round(blockedMs) } }));
  }

  #onSlot(generation: Generation<M>, slot: Slot, body: SlotBody<M['command']>): void {
    if (generation !== this.#generation) return;
    const { appender, peers, trimmer, ageRecords } = generation;
    for (const { gateway, usage, ages } of [body, ...(body.forwarded ?? [])]) {
      if (usage?.wasInterrupted) this.#onFailure('interruption', gateway);
      if (ages !== undefined && gateway !== appender.gateway) ageRecords.onAges(ages);
    }
    trimmer.onSlot(storedBytesOf(slot, body));
    appender.onSlot(slot, body);
    peers.onSlot(slot, body);
  }

  /** Records a gateway's failure that the log shows. */
  #onFailure(kind: 'crash' | 'interruption', gateway: number): void {
    this.disruptions.onLogged(kind);
    if (gateway === this.gateway) return;
    const address = this.gateways.get(gateway)?.pokedAt;
    this.disruptions.onOther(kind, `gateway ${gateway}${address === undefined ? '' : ` at ${show(address)}`}`);
  }

  /** Publishes an applied entry in this order: its events, changes of sessions, its response. */
  #onApplied(generation: Generation<M>, applied: AppliedEntry<M['command'], M['event']>): void {
    if (generation !== this.#generation) return; // still loading, so no client has seen this state
    const { entry, outcome, events, index } = applied;
    if (events.length > 0) this.#callServer(() => this.listener.events(events, index));
    if (outcome.ok) this.#followSessions(generation, applied);
    const me = generation.appender.gateway;
    generation.appender.onApplied(applied);
    if (generation.appender.hasLease) this.#isOpen.set();
    const isEviction = entry.do === 'leave' && entry.gateway !== applied.gateway && outcome.ok && outcome.value;
    if (isEviction) this.#onFailure('crash', entry.gateway);
    if (entry.do === 'restore' && outcome.ok && outcome.value) this.#hangUp();
    if (entry.do === 'leave' && entry.gateway === me && !generation.replica.replicated.gateways.has(me)) {
      generation.appender.onEvicted();
      this.#hangUp();
    }
  }

  #followSessions(
    { appender, replica, detector }: Generation<M>,
    applied: AppliedEntry<M['command'], M['event']>,
  ): void {
    const { entry, outcome, gateway } = applied;
    if (entry.do === 'open' || entry.do === 'attach') {
      const { id } = (outcome as { value: SessionHandle }).value;
      if (gateway === appender.gateway) {
        this.#served.add(id);
        detector.startTimeout(id, replica.replicated.sessions.get(id)!.epoch, entry.do === 'attach');
      } else if (this.#served.delete(id)) this.#callServer(() => this.listener.sessionLost(id, 'moved'));
    } else if (entry.do === 'end') this.#served.delete(entry.session);
    else if (entry.do === 'expire' && this.#served.delete(entry.session)) {
      this.#callServer(() => this.listener.sessionLost(entry.session, 'expired'));
    }
  }

  #hangUp(): void {
    this.#disconnects += 1;
    if (this.#isOpen.isSet && !this.#closing.isSet) this.disruptions.onOwn('interruption');
    this.#served.clear();
    this.#generation.appender.dropPending();
    this.#callServer(() => this.listener.hangUp());
  }
}

/**
 * The log stores only the hash of a session's secret, so read access to the table is not enough to take over a session.
 */
const hashOf = (secret: Uint8Array): string => hash('sha256', secret, 'base64url').slice(0, 22);

const fellBehind = (title: string): TenureError =>
  new TenureError(
    'MembershipLost',
    `This gateway disconnected its clients, because the log of ${title} no longer reaches back to its state. It is loading the latest snapshot.`,
  );

function asFailure(title: string, cause: unknown): TenureError {
  if (isTenureError(cause)) return cause;
  if (isBug(cause)) return internalError(`The ${title}, which is reloading its state,`, cause);
  return new TenureError('RequestFailed', `The ${title} failed and is reloading its state: ${describeThrown(cause)}`);
}
