/** The face of a cluster, as users call it. It checks what comes in and wires the parts; they do the work. */

import { isTenureError, show, TenureError } from '../base/errors.js';
import { anySet, firstOf, Latch } from '../base/latch.js';
import { bad, checkKeys, givenOf, wholeNumber } from '../base/option-checks.js';
import { checkId } from '../election/candidate-id.js';
import type { Election } from '../election/election.js';
import { checkSignal } from '../election/election-calls.js';
import type { WakeOptions } from '../election/options.js';
import { type ClusterContext, type ClusterEffects, type ClusterOptions, clusterContext } from './context.js';
import { Directory, type DiscoverOptions, type Target } from './directory.js';
import { clusterFromEnvironment } from './environment.js';
import type { ClusterEventName, ClusterEvents } from './events.js';
import { expireSilent } from './expiry.js';
import { isLive, isStatus, type Member, type MemberStatus } from './member.js';
import { checkDetails, type Joining, type JoinOptions, Membership, resolveJoining } from './membership.js';
import { type Override, type OverrideOptions, resolveOverride } from './override.js';
import { Peers } from './peers/peers.js';
import { Registrar, registrarElection } from './registrar.js';
import { Registration } from './registration.js';
import { type MemberChange, Watcher } from './watch.js';

/** Set in the bundles of Tenure's functions alone (lib/cloud/shared/function.ts): they carry nothing that a function cannot use. */
declare const TENURE_IN_FUNCTION: true | undefined;

/** More are refused. Those that join at the same moment may exceed it a little. */
const MAX_MEMBERS = 2_000;

/** Where `Cluster.watch` begins, and when it ends. */
export interface WatchOptions {
  /** The `cursor` of the last change that you have handled: go on after it. Default: begin with the members that are there. */
  readonly from?: number | undefined;
  /** Ends the watch. Default: only {@link Cluster.close} does. */
  readonly signal?: AbortSignal | undefined;
}

/**
 * A group of processes that know each other: which are there, and which join and leave. Making one sends nothing.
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
  readonly #closed = new Latch();
  readonly #memberships = new Set<Membership>();
  readonly #joins = new Set<Promise<unknown>>();
  #closing: Promise<void> | undefined;

  /**
   * The cluster that the environment names: `TENURE_CLUSTER`, `TENURE_TABLE` and its timings, which `connect()` of the CDK construct
   * sets, alike for all members.
   *
   * @param overrides replace what the environment says
   * @throws TenureError `BadOption` that names the variable
   * @example await using cluster = Cluster.fromEnvironment();
   */
  static fromEnvironment(overrides: Partial<ClusterOptions> = {}, env = process.env): Cluster {
    return new Cluster({ ...clusterFromEnvironment(env), ...givenOf(overrides) });
  }

  /**
   * @param options see {@link ClusterOptions}
   * @throws TenureError `BadOption`: what was expected, what came, what to do
   */
  constructor(options: ClusterOptions);
  /** @internal For simulations: replaces the stores, the clock and the source of chance. */
  constructor(options: ClusterOptions, effects: ClusterEffects);
  constructor(options: ClusterOptions, effects?: ClusterEffects) {
    this.#context = clusterContext(options, effects);
    this.name = this.#context.name;
    this.#directory = new Directory(this.#context);
  }

  /** @internal For the rooms that build on a cluster. */
  get context(): ClusterContext {
    return this.#context;
  }

  /**
   * Makes this process a member. Resolves once its lease is in the table and was renewed once; watchers see it within two polls.
   *
   * @param options what the member says of itself; see {@link JoinOptions}
   * @throws TenureError `BadOption`, `RecordTooLarge`, `Closed`; `ClusterFull` if it has 2 000 members; a permanent failure such as
   *   `TableMissing` or `AccessDenied`. Or the reason of `signal`
   * @example
   * await using me = await cluster.join({ id: 'web-1', address: '10.0.0.7:8080', zone: 'eu-west-1a' });
   */
  async join(options: JoinOptions = {}): Promise<Membership> {
    const joining = resolveJoining(options);
    const peers = joining.peers && (await this.#openPeers(joining.peers));
    const joined = this.#join(joining, peers, options.signal);
    this.#joins.add(joined);
    try {
      return await joined;
    } catch (error) {
      peers?.close();
      throw error;
    } finally {
      this.#joins.delete(joined);
    }
  }

  /**
   * The members that hold their lease, sorted by id, by one strongly consistent read. A member that has just died is among them
   * until its lease has run out. An item that cannot be read is an `error` event, and left out.
   *
   * @param filter only members of this status, of this zone. Default: all
   * @throws TenureError `RequestFailed`, or a permanent failure
   * @example for (const { id, address } of await cluster.members({ status: 'up' })) console.log(id, address);
   */
  async members(filter: { status?: MemberStatus | undefined; zone?: string | undefined } = {}): Promise<Member[]> {
    checkKeys('members()', filter, ['status', 'zone']);
    const { status, zone } = filter;
    if (status !== undefined && !isStatus(status)) throw bad('`status`', 'starting, up, draining or down', status);
    const { entries, malformed } = await this.#context.store.list();
    for (const error of malformed) this.#context.emitter.emit('error', error);
    return entries
      .filter(isLive)
      .map(({ member }) => member)
      .filter((member) => (status ?? member.status) === member.status && (zone ?? member.zone) === member.zone);
  }

  /**
   * Yields the members that are there, then each join and leave, once and in order. A poll costs half a read unit, however many
   * members there are. A read that fails is an `error` event, and is tried again.
   *
   * @param options see {@link WatchOptions}
   * @throws TenureError `BadOption`; or a permanent failure, such as `TableMissing`, if nothing could be read yet
   * @example
   * for await (const { what, member, why, cursor } of cluster.watch({ from: saved, signal })) console.log(what, member.id, why);
   */
  watch(options: WatchOptions = {}): AsyncGenerator<MemberChange, void, undefined> {
    checkKeys('watch()', options, ['from', 'signal']);
    const { from, signal } = options;
    if (from !== undefined) wholeNumber('from', from, 0, Number.MAX_SAFE_INTEGER);
    if (signal !== undefined && !(signal instanceof AbortSignal)) throw bad('`signal`', 'an AbortSignal', signal);
    return this.#watch(from, signal);
  }

  /**
   * Chooses a member for the next request: by default each in turn, without those that are not `up`, have missed two heartbeats, failed in
   * the last 10 s, or are suspected by their peers. If no other is left, it chooses among all. It reads the table at most once in
   * `renewMs`.
   *
   * @param options see {@link DiscoverOptions}
   * @returns undefined if the cluster has no members
   * @throws TenureError `BadOption`; `RequestFailed`, or a permanent failure, if the members could never be read
   * @example
   * const target = await cluster.discover({ zone: 'eu-west-1a' });
   * await fetch(`http://${target?.member.address}/`).catch(() => target?.failed());
   */
  async discover(options: DiscoverOptions = {}): Promise<Target | undefined> {
    return this.#directory.next(options);
  }

  /**
   * Sets the status of a member as an operator, whatever the member says itself: `discover` then leaves it out. It holds for the id,
   * so after a restart too, until it is taken back. The member and its lease are not touched.
   *
   * @param id the member's id; it need not be there
   * @param status `undefined` takes the last one back
   * @param options see {@link OverrideOptions}
   * @throws TenureError `BadOption`, `RequestFailed`, or a permanent failure
   * @example await cluster.override('web-1', 'down', { why: 'its disk is full' });
   */
  async override(id: string, status: 'down' | 'draining' | undefined, options: OverrideOptions = {}): Promise<void> {
    const { store, clock } = this.#context;
    await store.override(checkId('id', id), resolveOverride(status, options, clock.now().wall));
  }

  /**
   * What operators have set, sorted by id: also for ids that no member has at present.
   *
   * @throws TenureError `RequestFailed`, or a permanent failure
   * @example for (const { id, status, why } of await cluster.overrides()) console.log(id, status, why);
   */
  async overrides(): Promise<Override[]> {
    return [...(await this.#context.store.list()).overrides.values()];
  }

  /**
   * Expires all members that send no heartbeat for a whole lease, however many: for an operator who knows that they are dead, while the
   * brake holds the registrar back. It takes one lease, in which it watches them: a member that lives is never expired.
   *
   * @param options.signal ends the watching: then no member is expired
   * @returns the members that were expired
   * @throws TenureError `RequestFailed`, or a permanent failure
   * @example const dead = await cluster.releaseBrake();
   */
  async releaseBrake(options: { signal?: AbortSignal | undefined } = {}): Promise<Member[]> {
    const stop = firstOf(checkSignal('releaseBrake()', options, ['signal']), this.#closed);
    const expired = await expireSilent(this.#context, stop).finally(() => stop.release());
    return expired.flatMap(({ member }) => member ?? []);
  }

  /**
   * Adds a listener; see {@link ClusterEvents}.
   *
   * @returns a function that removes it again
   * @throws TenureError `BadOption`
   * @example cluster.on('error', (error) => console.error(error.code, error.message));
   */
  on<N extends ClusterEventName>(event: N, listener: (event: ClusterEvents[N]) => unknown): () => void {
    return this.#context.emitter.on(event, listener);
  }

  /** Ends the memberships that were joined here and all watches, and closes the connections. Idempotent; never throws. */
  close(): Promise<void> {
    this.#closed.set();
    const leaves = [...this.#memberships].map((membership) => membership.leave());
    this.#closing ??= Promise.allSettled([...leaves, ...this.#joins]).then(() => this.#context.lent?.release());
    return this.#closing;
  }

  /** The same as {@link close}, for `await using`. */
  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  async #openPeers(options: WakeOptions): Promise<Peers | undefined> {
    if (typeof TENURE_IN_FUNCTION === 'undefined') return Peers.open(this.#context, options);
    const message = 'A Lambda function has no peers: others cannot reach it by UDP. It is a member without them.';
    this.#context.emitter.emit('error', new TenureError('PeersFailed', message));
    return undefined;
  }

  async #join(joining: Joining, peers: Peers | undefined, signal: AbortSignal | undefined): Promise<Membership> {
    const details = checkDetails({ ...joining.details, peersAt: peers?.address });
    const registration = new Registration(this.#context, joining.id, details);
    const stop = firstOf(signal, this.#closed);
    const registered = await Promise.race([this.#checkRoom(), anySet(stop)])
      .then(() => registration.register(stop))
      .finally(() => stop.release());
    if (registered === undefined) throw signal?.aborted ? signal.reason : this.#closedError();
    const registrar = joining.registrar ? this.#standAsRegistrar(joining) : undefined;
    const membership: Membership = new Membership(this.#context, registration, registered, peers, async () => {
      await registrar?.close();
      void membership.leave().then(() => this.#memberships.delete(membership)); // until then, a close waits for it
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
      yield* new Watcher(this.#context, stop).watch(from);
    } finally {
      stop.release();
    }
  }

  #standAsRegistrar({ id }: Joining): Election {
    const election = registrarElection(this.#context, id);
    void election.run((leadership) => new Registrar(this.#context, leadership).run());
    return election;
  }

  /** All items of a cluster are in one partition, which takes 1 000 writes a second: heartbeats must not be throttled. */
  async #checkRoom(): Promise<void> {
    const count = await this.#context.store.count().catch((error) => {
      if (!isTenureError(error, 'RequestFailed')) throw error;
      return 0; // the joining goes on until the table can be reached
    });
    if (count < MAX_MEMBERS) return;
    const message = `Cluster ${show(this.name)} has ${count} members, and ${MAX_MEMBERS} at most can join. Divide it into several.`;
    throw new TenureError('ClusterFull', message, { details: { count, most: MAX_MEMBERS } });
  }

  #closedError(): TenureError {
    return new TenureError('Closed', `Cluster ${show(this.name)} is closed: make a new Cluster.`);
  }
}
