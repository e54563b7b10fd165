/** The public `Cluster` class, which validates input and wires the components together. */

import { isTransient, show, TenureError } from '../../base/errors.js';
import { anySet, anySignal, firstOf, Latch, type ReadonlyLatch } from '../../base/latch.js';
import { badOption, checkInteger, checkKeys, checkSignal, definedOverrides } from '../../base/option-checks.js';
import { checkId } from '../../candidate/candidate-id.js';
import { variablesOf } from '../../election/environment.js';
import type { WakeOptions } from '../../election/options.js';
import { Channels } from './channels.js';
import {
  type ClusterContext,
  type ClusterEffects,
  type ClusterOptions,
  clusterContext,
  clusterFromEnvironment,
} from './context.js';
import { Directory, type DiscoverOptions, type Target } from './directory.js';
import type { ClusterEventName, ClusterEvents } from './events.js';
import { expireUnresponsive } from './expiry.js';
import { isLive, isStatus, type Member, type MemberStatus } from './member.js';
import {
  checkDetails,
  type JoinOptions,
  Membership,
  type ResolvedJoinOptions,
  resolveJoinOptions,
} from './membership.js';
import { type Override, type OverrideOptions, resolveOverride } from './override.js';
import { Peers } from './peers/peers.js';
import { Presence } from './presence.js';
import { campaignForRegistrar, followRegistrar, standIn } from './registrar.js';
import { Registration } from './registration.js';
import { type MemberChange, Watcher } from './watch.js';

/**
 * Defined only in the bundles of Tenure's Lambda functions (lib/cloud/shared/function.ts), so that the bundler drops
 * peers.
 */
declare const TENURE_IN_FUNCTION: true | undefined;

/** A soft limit: concurrent joins may exceed it slightly. */
const MAX_MEMBERS = 2_000;
/** For how many leases a join removes leftover items at most: enough to expire members despite the brake. */
const CLEAN_UP_LEASES = 5;

/** Options of {@link Cluster.watch}. */
export interface WatchOptions {
  /** Resumes after the change with this `cursor`. Default: start with the current members. */
  readonly from?: number | undefined;
  /** Ends the watch. Default: it runs until {@link Cluster.close}. */
  readonly signal?: AbortSignal | undefined;
}

/**
 * Membership and discovery for a group of processes. The constructor sends no request.
 *
 * @example
 * await using cluster = new Cluster({ name: 'shop', tableName: 'tenure' });
 * await using me = await cluster.join({ address: '10.0.0.7:8080' });
 * for await (const { what, member } of cluster.watch({ signal })) console.log(what, member.id);
 */
export class Cluster implements AsyncDisposable {
  /** The cluster's name. */
  readonly name: string;
  readonly #context: ClusterContext;
  readonly #directory: Directory;
  readonly #presence: Presence;
  readonly #closed = new Latch();
  readonly #memberships = new Set<Membership>();
  readonly #joins = new Set<Promise<unknown>>();
  #closing: Promise<void> | undefined;
  /** The default of `JoinOptions.wake`. */
  #wake: WakeOptions | undefined;

  /**
   * Creates a cluster from `TENURE_CLUSTER`, `TENURE_TABLE` and the timing variables, as set by the CDK construct's
   * `connect()`. With `TENURE_CLUSTER_WAKE_PORT`, its members listen for wake-up datagrams on that port.
   *
   * @param overrides options that take precedence over the environment
   * @throws TenureError `BadOption`, naming the variable
   * @example await using cluster = Cluster.fromEnvironment();
   */
  static fromEnvironment(overrides: Partial<ClusterOptions> = {}, env = process.env): Cluster {
    const given = definedOverrides(overrides);
    const port = variablesOf(env).number('clusterWakePort');
    const cluster = new Cluster({ ...clusterFromEnvironment(env, given), ...given });
    cluster.#wake = port === undefined ? undefined : { port };
    return cluster;
  }

  /**
   * @param options see {@link ClusterOptions}
   * @throws TenureError `BadOption` for an invalid option
   */
  constructor(options: ClusterOptions);
  /** @internal For simulations: replaces the stores, the clock and the random source. */
  constructor(options: ClusterOptions, effects: ClusterEffects);
  constructor(options: ClusterOptions, effects?: ClusterEffects) {
    this.#context = clusterContext(options, effects);
    this.name = this.#context.name;
    this.#presence = new Presence(this.#context, this.#closed);
    this.#directory = new Directory(this.#context, this.#presence);
  }

  /** @internal For the modules that build on a cluster. */
  get context(): ClusterContext {
    return this.#context;
  }

  /** @internal For the agent's watchers. */
  get presence(): Presence {
    return this.#presence;
  }

  /**
   * Registers this process as a member. Resolves once its lease has been created and renewed once. Watchers see the
   * member within two polls, or at once with `wake`.
   *
   * @param options see {@link JoinOptions}
   * @throws TenureError `BadOption`, `RecordTooLarge`, `Closed`, `ClusterFull` at 2,000 members, or a permanent failure
   * such as `TableMissing` or `AccessDenied`. Rejects with the reason of `signal` if that aborts.
   * @example
   * await using me = await cluster.join({ id: 'web-1', address: '10.0.0.7:8080', zone: 'eu-west-1a' });
   */
  async join(options: JoinOptions = {}): Promise<Membership> {
    const joining = resolveJoinOptions(options, this.#wake);
    const peers = joining.peers && (await this.#openPeers(joining.peers));
    const channels = new Channels(this.#context, joining);
    const joined = this.#join(joining, peers, channels, options.signal);
    this.#joins.add(joined);
    try {
      return await joined;
    } catch (error) {
      peers?.close();
      await channels.close();
      throw error;
    } finally {
      this.#joins.delete(joined);
    }
  }

  /**
   * Lists the members, sorted by id, with a strongly consistent read. A crashed member is listed until it is expired. A
   * malformed item is skipped and emitted as an `error` event.
   *
   * If there is no registrar and a member's last heartbeat seems a lease old, the call waits up to 15 s for another.
   * Without one, it omits the member and emits `NoRegistrar`.
   *
   * @param filter restricts the list to a status or a zone. Default: all members
   * @throws TenureError `RequestFailed`, or a permanent failure
   * @example for (const { id, address } of await cluster.members({ status: 'up' })) console.log(id, address);
   */
  async members(filter: { status?: MemberStatus | undefined; zone?: string | undefined } = {}): Promise<Member[]> {
    checkKeys('members()', filter, ['status', 'zone']);
    const { status, zone } = filter;
    if (status !== undefined && !isStatus(status))
      throw badOption('`status`', 'starting, up, draining or down', status);
    const { entries, malformed } = await this.#presence.list();
    for (const error of malformed) this.#context.emitter.emit('error', error);
    return entries
      .filter(isLive)
      .map(({ member }) => member)
      .filter((member) => (status ?? member.status) === member.status && (zone ?? member.zone) === member.zone);
  }

  /**
   * Yields the current members, then every change, exactly once and in order. A poll costs half a read unit regardless
   * of the cluster's size. A failed read is emitted as an `error` event and retried. Changes wait while there is no
   * registrar, which is emitted as `NoRegistrar`.
   *
   * @param options see {@link WatchOptions}
   * @throws TenureError `BadOption`, or a permanent failure such as `TableMissing` before the first successful read
   * @example
   * for await (const { what, member, why, cursor } of cluster.watch({ from: saved, signal })) console.log(what, member.id, why);
   */
  watch(options: WatchOptions = {}): AsyncGenerator<MemberChange, void, undefined> {
    checkKeys('watch()', options, ['from', 'signal']);
    const { from, signal } = options;
    if (from !== undefined) checkInteger('from', from, 0, Number.MAX_SAFE_INTEGER);
    if (signal !== undefined && !(signal instanceof AbortSignal)) throw badOption('`signal`', 'an AbortSignal', signal);
    return this.#watch(from, signal);
  }

  /**
   * Picks a member for the next request, round-robin by default. Skips members that are not `up`, have missed two
   * heartbeats, failed in the last 10 s, or do not answer their peers. If that excludes everyone, it picks among
   * those that send heartbeats and are not `starting`, and only then among the rest. It never picks one that is `down`.
   * The member list is cached for `renewMs`. A change reaches it sooner if this instance has joined with `wake`, or has
   * yielded the change from {@link watch}.
   *
   * @param options see {@link DiscoverOptions}
   * @returns undefined if the cluster has no members, as {@link members} lists them, or if all are `down`
   * @throws TenureError `BadOption`; `RequestFailed` or a permanent failure before the first successful read
   * @example
   * const target = await cluster.discover({ zone: 'eu-west-1a' });
   * await fetch(`http://${target?.member.address}/`).catch(() => target?.failed());
   */
  async discover(options: DiscoverOptions = {}): Promise<Target | undefined> {
    return this.#directory.next(options);
  }

  /**
   * Returns every member that is `up` and has not missed two heartbeats, once for each id and sorted by it, so that a request can be split
   * among them. It shares the cache of {@link discover}. Unlike there, neither a failed request nor a peer's suspicion
   * removes a member, and the list may be empty. This process is listed like any other member.
   *
   * @throws TenureError `RequestFailed` or a permanent failure before the first successful read
   * @example
   * const targets = await cluster.discoverAll();
   * const answers = await Promise.all(targets.map(({ member }) => ask(member.address)));
   */
  async discoverAll(): Promise<Target[]> {
    return this.#directory.all();
  }

  /**
   * Overrides the status that a member publishes, so that `discover` skips it. The override belongs to the id and
   * survives restarts until it is cleared. It affects neither the process nor its lease. Of the overrides for ids that
   * are not in use, the newest 1,000 are kept.
   *
   * @param id the member's id, which need not be in use
   * @param status `undefined` clears the override
   * @param options see {@link OverrideOptions}
   * @throws TenureError `BadOption`, `RequestFailed`, or a permanent failure
   * @example await cluster.override('web-1', 'down', { why: 'its disk is full' });
   */
  async override(id: string, status: 'down' | 'draining' | undefined, options: OverrideOptions = {}): Promise<void> {
    const { store, clock } = this.#context;
    await store.override(checkId('id', id), resolveOverride(status, options, clock.now().wall));
  }

  /**
   * Lists the status overrides, sorted by id, including those for ids that are not in use.
   *
   * @throws TenureError `RequestFailed`, or a permanent failure
   * @example for (const { id, status, why } of await cluster.overrides()) console.log(id, status, why);
   */
  async overrides(): Promise<Override[]> {
    return [...(await this.#context.store.list()).overrides.values()];
  }

  /**
   * Observes the members for one lease, then expires all that sent no heartbeat, bypassing the brake. Use it when you
   * know that they are dead. A member whose heartbeats arrive is never expired.
   *
   * @param options.signal cancels the observation, in which case nobody is expired
   * @returns the expired members
   * @throws TenureError `RequestFailed`, or a permanent failure
   * @example const dead = await cluster.releaseBrake();
   */
  async releaseBrake(options: { signal?: AbortSignal | undefined } = {}): Promise<Member[]> {
    const stop = firstOf(checkSignal('releaseBrake()', options, ['signal']), this.#closed);
    const expired = await expireUnresponsive(this.#context, stop).finally(() => stop.release());
    return expired.flatMap(({ member }) => member ?? []);
  }

  /**
   * Adds a listener; see {@link ClusterEvents}.
   *
   * @returns a function that removes the listener
   * @throws TenureError `BadOption`
   * @example cluster.on('error', (error) => console.error(error.code, error.message));
   */
  on<N extends ClusterEventName>(event: N, listener: (event: ClusterEvents[N]) => unknown): () => void {
    return this.#context.emitter.on(event, listener);
  }

  /** Ends this instance's memberships and watches, and closes its connections. Idempotent; never throws. */
  close(): Promise<void> {
    this.#closed.set();
    const leaves = [...this.#memberships].map((membership) => membership.leave());
    this.#closing ??= Promise.allSettled([...leaves, ...this.#joins]).then(() => this.#context.clientHandle?.release());
    return this.#closing;
  }

  /** The same as {@link close}, for `await using`. */
  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  async #openPeers(options: WakeOptions): Promise<Peers | undefined> {
    if (typeof TENURE_IN_FUNCTION === 'undefined') return Peers.open(this.#context, options);
    const message =
      'Peers are unavailable in a Lambda function, which cannot be reached by UDP. It joins without them.';
    this.#context.emitter.emit('error', new TenureError('PeersFailed', message));
    return undefined;
  }

  async #join(
    joining: ResolvedJoinOptions,
    peers: Peers | undefined,
    channels: Channels,
    signal: AbortSignal | undefined,
  ): Promise<Membership> {
    const details = checkDetails({ ...joining.details, peersAt: peers?.address });
    if (joining.wake !== undefined) await channels.open();
    const registration = new Registration(this.#context, joining.id, details, channels);
    const stop = firstOf(signal, this.#closed);
    const registered = await Promise.race([this.#checkCapacity(joining.id, stop), anySet(stop)])
      .then(() => registration.register(stop))
      .finally(() => stop.release());
    if (registered === undefined) throw signal?.aborted ? signal.reason : this.#closedError();
    const endCampaign = joining.registrar
      ? campaignForRegistrar(this.#context, joining.id, channels.registrar)
      : followRegistrar(channels.registrar);
    const membership: Membership = new Membership(this.#context, registration, registered, peers, async (resigned) => {
      await endCampaign(resigned);
      void membership.leave().then(() => this.#memberships.delete(membership)); // until then, close() waits for it
    });
    this.#memberships.add(membership);
    if (this.#closed.isSet) await membership.leave();
    return membership;
  }

  async *#watch(
    from: number | undefined,
    signal: AbortSignal | undefined,
  ): AsyncGenerator<MemberChange, void, undefined> {
    const stop = firstOf(signal, this.#closed);
    try {
      const watcher = new Watcher(this.#context, stop, this.#presence);
      // So that a caller who reacts to a change with discover() finds it applied.
      watcher.onSlot = (slot, changes) => this.#directory.cache.noteSlot(slot, changes);
      yield* watcher.watch(from);
    } finally {
      stop.release();
    }
  }

  /** A cluster is one partition, limited to 1,000 writes a second, and heartbeats must not be throttled. */
  async #checkCapacity(id: string, stop: ReadonlyLatch): Promise<void> {
    const count = await this.#countForCapacity(id, stop).catch((error) => {
      if (!isTransient(error)) throw error;
      return 0; // registration retries until the table is reachable
    });
    if (count < MAX_MEMBERS) return;
    const message = `Cluster ${show(this.name)} has ${count} members, and the limit is ${MAX_MEMBERS}. Split it into several clusters.`;
    throw new TenureError('ClusterFull', message, { details: { count, most: MAX_MEMBERS } });
  }

  /** Counts items, which is cheap. At the limit it counts members, after removing leftovers if no registrar does. */
  async #countForCapacity(id: string, stop: ReadonlyLatch): Promise<number> {
    const { store, clock, timings } = this.#context;
    const items = await store.count();
    if (items < MAX_MEMBERS) return items;
    const deadline = clock.now().mono + CLEAN_UP_LEASES * timings.leaseMs;
    const isDone = async () => clock.now().mono >= deadline || (await store.count()) < MAX_MEMBERS / 2;
    const { signal, release } = anySignal(stop);
    await standIn(this.#context, id, signal, isDone).finally(release);
    return (await store.list()).entries.filter(isLive).length;
  }

  #closedError(): TenureError {
    return new TenureError('Closed', `Cluster ${show(this.name)} is closed. Create a new Cluster.`);
  }
}
