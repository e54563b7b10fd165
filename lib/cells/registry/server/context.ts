/**
 * The cell as the Consul and Eureka APIs use it. A call that cannot start rejects with {@link Unavailable}. One whose
 * outcome is unknown never settles, and its client is disconnected.
 *
 * The brake is the cluster's, with a period of 30 s. Only the gateway with the lowest id expires Eureka's instances, so
 * one budget holds for all.
 *
 * A blocking query waits for a higher index than the client's. If the client's index is ahead of the cell's, the query
 * waits for any change. With the default consistency, only an answer that reports a change waits for `sync`, so idle
 * watchers cost no reads of the table.
 */
import { every } from '../../../base/clock.js';
import { LeaseKeeper } from '../../cell/leases/keeper.js';
import type { Renewal } from '../../cell/liveness/restarts.js';
import type { CellView } from '../../cell/types.js';
import { isQueueFull } from '../../gateway/limits.js';
import type { Host } from '../../gateway/protocol.js';
import { Scheduler } from '../../gateway/scheduler.js';
import { runInSlices, type Sliced } from '../../gateway/slices.js';
import { SyncGroups } from '../../gateway/sync-groups.js';
import type { Access } from '../access/access.js';
import { authorize, authorizeRenewal, dependsOnState } from '../access/commands.js';
import { TokenStore } from '../access/token-store.js';
import { isLoopbackAddress } from '../checks/guard.js';
import { HOST_TTL_MS } from '../machine/catalog.js';
import { type State, type Timer, timerId } from '../machine/state.js';
import type { Change, Command, NodeDefinition, Result } from '../machine/types.js';
import type { RegistrySettings } from '../options.js';
import { Bodies } from './bodies.js';
import { ExpiryBrake } from './brake.js';
import { type Call, Unavailable } from './call.js';
import { EndlessSessions } from './endless-sessions.js';
import { DeferredOutputs } from './outputs.js';
import { Streams } from './streams.js';
import { Turnstile } from './turnstile.js';
import { WAKES_PER_TIME_SLICE, Waiters, type Watch } from './waiters.js';

export type RegistryCell = CellView<State, Command, Result>;

export interface Query {
  /** The client waits for a higher index than this one, or for a change. */
  readonly index?: number | undefined;
  readonly waitMs: number;
  /** `stale` may lag behind other gateways. `default` is linearizable unless it reports that nothing has changed. */
  readonly consistency: 'stale' | 'default' | 'consistent';
  /** The age of the oldest state that may answer it while the gateway has no lease. Default 0. */
  readonly maxStaleMs?: number | undefined;
}

/** Makes a response from the state, and from the index of what is watched in that state. */
type Read<T> = (state: State, index: number) => T | Promise<T>;

/** The timers that a client or a gateway keeps from running out. A session lasts for twice the TTL that its client knows. */
const RENEWALS: Readonly<Record<string, Renewal>> = {
  session: 'early',
  ttl: 'single',
  host: 'retried',
  instance: 'retried',
};

const renewalOf = (timer: string): Renewal | undefined => RENEWALS[timer.slice(2, timer.indexOf('"', 2))];

const noLease = (): Unavailable => new Unavailable('noLease', 'This gateway cannot reach its table.');

export class RegistryContext {
  readonly brake: ExpiryBrake;
  readonly waiters: Waiters;
  readonly outputs: DeferredOutputs;
  readonly bodies: Bodies;
  readonly tokens: TokenStore;
  readonly endlessSessions: EndlessSessions;
  /** Once it is set, no query waits. */
  isClosing = false;
  /** The reads that were answered without a lease. */
  staleReads = 0;
  readonly #keeper: LeaseKeeper<State>;
  readonly #syncs: SyncGroups;
  /** One sync may answer thousands of requests. */
  readonly #synced: Turnstile;
  readonly #scheduler: Scheduler;
  readonly #stopRenewingHost: () => void;
  #hangUps = 0;
  /** Syncs are numbered as they begin. */
  #lastSyncBegun = 0;
  #lastSyncDone = 0;
  #uniqueTexts = 0;

  constructor(
    readonly cell: RegistryCell,
    readonly settings: RegistrySettings,
    readonly host: Host,
  ) {
    const { clock, leaseMs } = host;
    this.brake = new ExpiryBrake(this, clock);
    this.waiters = new Waiters(clock);
    this.outputs = new DeferredOutputs(clock);
    this.endlessSessions = new EndlessSessions(cell, (work) => this.inBackground(work));
    this.#syncs = new SyncGroups(cell, clock);
    this.#synced = new Turnstile(clock, WAKES_PER_TIME_SLICE);
    this.#scheduler = new Scheduler(clock, host.report);
    this.bodies = new Bodies(clock, this.#scheduler, new Streams(host, this.#scheduler, cell));
    this.tokens = new TokenStore(settings, host);
    const holds = (timer: string) => this.brake.holds(timer);
    this.#keeper = new LeaseKeeper(cell, (state) => state.timers, clock, leaseMs, holds, renewalOf);
    this.#stopRenewingHost = every(clock, HOST_TTL_MS / 4, () => this.#renewHost());
  }

  /** @throws Unavailable without a lease, because the state may be arbitrarily old */
  get state(): State {
    this.#checkLease();
    return this.cell.state;
  }

  /** The state for a read that may be stale, or undefined if this gateway must not answer. It never reads the table. */
  stateWithin(maxStaleMs: number): State | undefined {
    if (this.cell.isServing) return this.cell.state;
    if (!this.mayBeStale(maxStaleMs)) return undefined;
    this.staleReads += 1;
    return this.cell.state;
  }

  /** A gateway that is cut off alone gives no stale answers, so that its clients go to the others. */
  mayBeStale(maxStaleMs: number): boolean {
    const { stateAgeMs = Number.POSITIVE_INFINITY } = this.cell;
    return maxStaleMs > 0 && stateAgeMs <= maxStaleMs && !this.host.isCutOffAlone?.();
  }

  /** Consul's marks of a stale response, if the gateway has no lease. A new connection may reach a gateway that has one. */
  get staleHeaders(): Record<string, string> | undefined {
    if (this.cell.isServing) return undefined;
    const lastContact = `${Math.ceil(this.cell.stateAgeMs ?? 0)}`;
    return { 'X-Consul-KnownLeader': 'false', 'X-Consul-LastContact': lastContact, Connection: 'close' };
  }

  /** Whether this is the gateway with the lowest id, which does the work that one must do for all. */
  get isFirst(): boolean {
    return [...this.cell.gateways.keys()].every((id) => id >= this.cell.gateway);
  }

  /** @throws Denied unless the token may submit this command */
  async authorize(access: Access, command: Command): Promise<void> {
    if (access.hasAll('write')) return;
    if (dependsOnState(command)) await this.sync();
    authorize(access, this.state, command);
  }

  /** @throws Denied unless the token may renew this timer. A running one is judged without a read of the table. */
  async authorizeRenewal(access: Access, ...timer: Timer): Promise<void> {
    if (access.hasAll('write')) return;
    const mayLag = !this.state.isRunning(...timer);
    if (mayLag) await this.sync();
    authorizeRenewal(access, this.state, timer);
  }

  /** The node on which `agent/*` acts for a client: its own address, or for one on loopback this machine. */
  nodeOf(caller: string): NodeDefinition {
    return isLoopbackAddress(caller) ? this.settings.node : { name: caller, kind: 'caller', address: caller };
  }

  /** Differs on every call and gateway, also after a restore. It is not random, so that a simulation repeats. */
  uniqueText(): string {
    this.#uniqueTexts += 1;
    return `${this.cell.gateway} ${this.host.clock.now().wall} ${this.#uniqueTexts}`;
  }

  /** @param call the request, if a client waits for the result */
  async write(command: Command, call?: Pick<Call, 'flow' | 'body'>): Promise<Result> {
    this.#checkLease();
    if (isQueueFull(this.cell, call?.flow ?? 0, call?.body?.length ?? 0))
      throw this.#busy('queue', 'Too many writes wait for the table. Write less, or try again later.');
    const options = { flow: call?.flow, isUrgent: command.do === 'destroySession' };
    return new Promise((resolve) =>
      this.cell.write(0, command, (outcome) => outcome.ok && resolve(outcome.value), options),
    );
  }

  /** Resolves once the state has every write that any gateway acknowledged before this call. */
  async sync(): Promise<void> {
    this.#checkLease();
    return this.#sync();
  }

  /** Restarts a timer through the log. Resolves with false if it is not running. Afterwards the state is as after {@link sync}. */
  async renew({ flow }: Pick<Call, 'flow'>, ...timer: Timer): Promise<boolean> {
    // This gateway may lag behind the one that started it. A timer that is really missing costs no write.
    if (!this.state.isRunning(...timer)) await this.sync();
    if (!this.state.isRunning(...timer)) return false;
    return new Promise((resolve) => this.#keeper.renew(timerId(...timer), (ms) => resolve(ms !== undefined), flow));
  }

  /** This gateway's estimate of the time that a timer has left. */
  remainingMs(timer: string): number | undefined {
    return this.#keeper.remainingMs(timer);
  }

  overdueMs(timer: string): number {
    return this.#keeper.overdueMs(timer);
  }

  /** Runs a read, blocking or not. */
  async query<T>(watch: Watch, query: Query, call: Call, read: Read<T>): Promise<T> {
    const { clock, leaseMs } = this.host;
    const { index: seen = 0, maxStaleMs = 0 } = query;
    const deadline = clock.now().mono + query.waitMs;
    const earlierSyncs = this.#lastSyncBegun;
    let isSynced = false;
    let hasLease = this.cell.isServing;
    if (!hasLease && !this.mayBeStale(maxStaleMs)) throw noLease();
    const goesOn = () => {
      hasLease = this.cell.isServing;
      return hasLease || this.mayBeStale(maxStaleMs);
    };
    // After this, the index of the prefix takes little time however many keys it has.
    const indexing = 'prefix' in watch && this.cell.state.keys.findIndex(watch.prefix);
    if (indexing && !indexing.next().done) {
      await this.inSlices(indexing);
      if (!goesOn()) return new Promise(() => call.hangUp());
    }
    for (let first: number | undefined; ;) {
      const { state } = this.cell;
      const index = this.#indexOf(state, watch);
      first ??= index;
      // An index that is too high, such as one from a real Consul, is held until a change. An answer at once makes clients spin.
      const isChanged = query.index === undefined || index > seen || (index < seen && index !== first);
      const leftMs = Math.ceil(deadline - clock.now().mono);
      const isDue = isChanged || leftMs <= 0 || this.isClosing;
      // A stale read does not take its client back to a state before the one that it has seen.
      const needsSync = { stale: isDue && index < seen, default: isDue && index !== query.index, consistent: true };
      if (needsSync[query.consistency] && hasLease && !isSynced) {
        // Any sync that began after the request will do, so most queries that have waited need none of their own.
        if (this.#lastSyncDone <= earlierSyncs) await this.#sync();
        isSynced = true;
      } else if (isDue) {
        if (!hasLease) this.staleReads += 1;
        return read(state, index);
      } else await this.#wait(watch, hasLease ? leftMs : Math.min(leftMs, leaseMs), call);
      // An error would end the lock of a Go client, but after a hang-up it asks again.
      if (!goesOn()) return new Promise(() => call.hangUp());
    }
  }

  /** Runs the slices between other requests. The first overtakes those that have many. */
  inSlices<T>(work: Sliced<T>): Promise<T> {
    return runInSlices(this.#scheduler, work, { startsLight: true });
  }

  /** Runs the first slice now, and any others between requests. */
  inBackground(work: Sliced<void>): void {
    if (!work.next().done) runInSlices(this.#scheduler, work).catch(this.host.report);
  }

  events(changes: readonly Change[]): void {
    for (const change of changes)
      if (change.startsWith('expired:')) this.brake.expired(change.slice('expired:'.length));
    this.waiters.notify(changes);
  }

  /** The transport must also disconnect its clients. */
  hangUp(): void {
    this.#hangUps += 1;
    this.#keeper.hangUp();
    this.#syncs.hangUp();
    this.waiters.wakeAll();
  }

  /** Answers the waiting queries, before the gateway leaves. */
  drain(): void {
    this.isClosing = true;
    this.waiters.wakeAll();
  }

  close(): void {
    this.#stopRenewingHost();
    this.tokens.close();
    this.#keeper.close();
  }

  async #sync(): Promise<void> {
    const number = ++this.#lastSyncBegun;
    await new Promise<void>((resolve) => this.#syncs.sync(resolve));
    this.#lastSyncDone = number;
    await this.#synced.pass();
  }

  #indexOf(state: State, watch: Watch): number {
    if ('topics' in watch) return Math.max(...watch.topics.map((topic) => state.indexOf(topic)));
    const all = state.indexOf('keys');
    if ('key' in watch) return state.keys.get(watch.key)?.modifyIndex ?? all;
    return state.keys.indexOf(watch.prefix) ?? all;
  }

  #wait(watch: Watch, ms: number, call: Call): Promise<void> {
    const { maxWaiting } = this.settings;
    if (this.waiters.size >= maxWaiting)
      throw this.#busy('waiting', `This gateway has ${maxWaiting} waiting queries, which is its limit. Add gateways.`);
    const hangUps = this.#hangUps;
    return new Promise((resolve) => {
      const stop = () => {
        cancelTimeout();
        this.waiters.remove(wake);
      };
      const wake = () => {
        stop();
        if (hangUps === this.#hangUps) resolve();
      };
      const cancelTimeout = this.host.clock.after(ms, () => this.waiters.wakeSoon(wake));
      this.waiters.add(watch, wake);
      call.onAbort(stop);
    });
  }

  /** Keeps the `serfHealth` of this machine passing while it has a node. */
  #renewHost(): void {
    const { cell, settings } = this;
    const { node } = settings;
    if (!cell.isServing || cell.state.nodes.get(node.name)?.record.kind !== 'host') return;
    if (cell.state.isRunning('host', node.name)) this.#keeper.renew(timerId('host', node.name), () => {});
    else cell.write(0, { do: 'register', node }, () => {}, { isUrgent: true });
  }

  #checkLease(): void {
    if (!this.cell.isServing) throw noLease();
  }

  #busy(limit: string, message: string): Unavailable {
    this.host.warn(limit, `Refused a request. ${message}`);
    return new Unavailable('busy', message);
  }
}
