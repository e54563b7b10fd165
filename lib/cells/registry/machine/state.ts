/**
 * The state of the registry, and the bookkeeping that all its rules share: indexes, timers and the quota.
 *
 * Everything that runs out is a lease of the cell. That includes lock delays, the removal of critical services, a
 * gateway's own node, and the entries of Eureka's delta. A TTL check gets an extra second, because some clients renew
 * at 98 % of its TTL.
 *
 * The machine's index rises by one for each command that changes something, and never for a renewal.
 *
 * A read has this index:
 *
 * - a key: its `ModifyIndex`.
 * - a prefix: the last write or deletion under it.
 * - a service: the last change of its instances, their checks or their nodes.
 * - all nodes, services, checks or sessions: the last change of any of them.
 * - a missing key, prefix or service: that of all keys, or of all services.
 *
 * `key-store.ts` explains how a deletion keeps its index without a tombstone.
 *
 * A key weighs 200 bytes plus its name and its value in base64, and any other record 300 bytes plus its JSON. Beyond
 * the quota lies a reserve of a tenth, so that a cell that is full of keys still discovers and elects. Registrations
 * may use half of it, and sessions and locks up to 2 KB all of it.
 */
import { LeaseTable } from '../../cell/leases/table.js';
import { KeyStore } from './key-store.js';
import { Listings, type ListingsView } from './listings.js';
import type { Change, Check, Indexed, Instance, NodeRecord, Service, Session, Topic } from './types.js';

export interface Node {
  record: NodeRecord;
  readonly services: Map<string, Service>;
  readonly checks: Map<string, Check>;
  /** The ids of each service's checks, and under `undefined` those of the node's own. */
  readonly checksByService: Map<string | undefined, Set<string>>;
  /** The same for the checks that are critical. */
  readonly criticalByService: Map<string | undefined, Set<string>>;
  readonly sessions: Set<string>;
}

/** The state at one moment. It takes constant time to make, and never changes. */
export interface View extends ListingsView {
  readonly keys: Pick<KeyStore, 'get' | 'list'>;
}

const newNode = (record: NodeRecord): Node => ({
  record,
  services: new Map(),
  checks: new Map(),
  checksByService: new Map(),
  criticalByService: new Map(),
  sessions: new Set(),
});

const criticalServicesOf = ({ services, criticalByService }: Node): number =>
  criticalByService.has(undefined) ? services.size : criticalByService.size;

/** Everything that runs out is a lease, whose id is one of these in JSON. */
export type Timer =
  | readonly [kind: 'session', id: string]
  | readonly [kind: 'lockDelay', key: string]
  | readonly [kind: 'host', node: string]
  | readonly [kind: 'ttl' | 'critical', node: string, check: string]
  | readonly [kind: 'instance' | 'delta', app: string, id: string];

export const timerId = (...timer: Timer): string => JSON.stringify(timer);

export const instanceKey = (app: string, id: string): string => JSON.stringify([app, id]);

export const serviceTopic = (name: string): Topic => `service:${name.toLowerCase()}`;

export const isSame = (a: unknown, b: unknown): boolean => JSON.stringify(a) === JSON.stringify(b);

/** Roughly the size of a record in memory. */
export const weightOf = (record: object | undefined): number => (record ? 300 + JSON.stringify(record).length : 0);

const TABLES: readonly Topic[] = ['keys', 'nodes', 'services', 'checks', 'sessions', 'eureka'];

export class State {
  /** The index of the last change. It is never 0, which in a blocking query means "do not wait". */
  index = 1;
  quota = 64_000_000;
  /** The index of each topic. A service has one while it has instances. */
  readonly indexes = new Map<Topic, number>(TABLES.map((table) => [table, 1]));
  /** A transaction replaces it, and never changes it. */
  keys = new KeyStore();
  readonly nodes = new Map<string, Node>();
  readonly sessions = new Map<string, Session>();
  /** Eureka's instances by {@link instanceKey}, and those that were deleted and are still in the delta. */
  readonly instances = new Map<string, Instance>();
  readonly deletedInstances = new Map<string, Instance>();
  readonly timers = new LeaseTable();

  /** These follow from the records above. The order of their sets differs between gateways. */
  readonly byService = new Map<Topic, Set<Service>>();
  readonly keysBySession = new Map<string, Set<string>>();
  readonly listings = new Listings();
  /** The services with a critical check of their own or of their node. */
  criticalServices = 0;
  recordWeight = 0;
  #discarded = 0;

  /** The current command's index in the log, and its changes. */
  logIndex = 0;
  readonly changes = new Set<Change>();

  get weight(): number {
    return this.keys.weight + this.recordWeight;
  }

  /** The weight of all that was overwritten or deleted since this state was loaded. A view keeps its part of it alive. */
  get discardedBytes(): number {
    return this.keys.discarded + this.#discarded;
  }

  view(): View {
    return { ...this.listings.view(), keys: this.keys };
  }

  /** The index that the current command has if it changes anything. */
  get nextIndex(): number {
    return this.index + 1;
  }

  /** A service without instances has the index of all services. */
  indexOf(topic: Topic): number {
    return this.indexes.get(topic) ?? this.indexes.get('services')!;
  }

  /** Raises the indexes of the topics, and wakes their queries. */
  touch(...topics: Topic[]): void {
    for (const topic of topics) {
      this.changes.add(topic);
      if (TABLES.includes(topic) || this.byService.has(topic)) this.indexes.set(topic, this.nextIndex);
      else this.indexes.delete(topic);
    }
  }

  /** Ends the current command, and returns its changes. */
  commit(): Change[] {
    const changes = [...this.changes].sort();
    this.changes.clear();
    if (changes.length > 0) this.index += 1;
    return changes;
  }

  /** Returns the record for a definition, or undefined if `before` already is that record. */
  stamp<T extends object>(definition: T, before: Indexed | undefined): (T & Indexed) | undefined {
    const record = { ...definition, createIndex: before?.createIndex ?? this.nextIndex, modifyIndex: this.nextIndex };
    // A key's value may be large, and is not encoded only to find that it differs.
    if (before && 'value' in definition && 'value' in before && definition.value !== before.value) return record;
    return before && isSame({ ...record, modifyIndex: before.modifyIndex }, before) ? undefined : record;
  }

  /** Creates a node, or replaces its record. */
  putNode(record: NodeRecord): Node {
    const known = this.nodes.get(record.name);
    this.#weigh(known?.record, record);
    this.listings.node(known?.record, record);
    const node = Object.assign(known ?? newNode(record), { record });
    this.nodes.set(record.name, node);
    return node;
  }

  /** It must be empty. */
  deleteNode({ record }: Node): void {
    this.#weigh(record, undefined);
    this.listings.node(record, undefined);
    this.nodes.delete(record.name);
  }

  putService(node: Node, id: string, service: Service | undefined): void {
    this.criticalServices -= criticalServicesOf(node);
    const before = this.#put(node.services, id, service);
    if (before !== undefined) link(this.byService, serviceTopic(before.name), before, false);
    if (service !== undefined) link(this.byService, serviceTopic(service.name), service, true);
    this.listings.service(before, service);
    this.criticalServices += criticalServicesOf(node);
  }

  putCheck(node: Node, id: string, check: Check | undefined): void {
    this.criticalServices -= criticalServicesOf(node);
    const before = this.#put(node.checks, id, check);
    for (const sets of [node.checksByService, node.criticalByService]) link(sets, before?.service, id, false);
    if (check !== undefined) link(node.checksByService, check.service, id, true);
    if (check?.status === 'critical') link(node.criticalByService, check.service, id, true);
    this.listings.check(before, check);
    this.criticalServices += criticalServicesOf(node);
  }

  putSession(id: string, session: Session | undefined): void {
    this.listings.session(this.#put(this.sessions, id, session), session);
  }

  /** Stores the last state of an instance, which is in the delta while its timer runs. */
  putInstance(instance: Instance): void {
    const key = instanceKey(instance.app, instance.id);
    const [live, deleted] = instance.action === 'DELETED' ? [undefined, instance] : [instance, undefined];
    this.listings.instance(this.#put(this.instances, key, live), live);
    this.#put(this.deletedInstances, key, deleted);
    this.listings.delta(instance, this.isRunning('delta', instance.app, instance.id));
  }

  leaveDelta(app: string, id: string): void {
    const key = instanceKey(app, id);
    const instance = this.#put(this.deletedInstances, key, undefined) ?? this.instances.get(key);
    if (instance !== undefined) this.listings.delta(instance, false);
  }

  /** Starts or restarts a timer. */
  start(timer: Timer, ms: number): void {
    this.timers.grant(timerId(...timer), ms, this.logIndex);
  }

  stop(...timer: Timer): void {
    this.timers.revoke(timerId(...timer));
  }

  isRunning(...timer: Timer): boolean {
    return this.timers.get(timerId(...timer)) !== undefined;
  }

  /**
   * A tenth of the quota, and at least 1 MB, is a reserve beyond it, so that a full cell still discovers and elects.
   * Registrations may use half of it, and sessions and small locks all of it.
   */
  isFull(growth: number, use: 'data' | 'registration' | 'lock'): boolean {
    const halfReserve = Math.max(500_000, Math.floor(this.quota / 20));
    return growth > 0 && this.weight + growth > this.quota + halfReserve * { data: 0, registration: 1, lock: 2 }[use];
  }

  /** Sets or deletes a record, and returns the one before it. */
  #put<T extends object>(table: Map<string, T>, id: string, record: T | undefined): T | undefined {
    const before = table.get(id);
    this.#weigh(before, record);
    if (record === undefined) table.delete(id);
    else table.set(id, record);
    return before;
  }

  #weigh(before: object | undefined, after: object | undefined): void {
    const discarded = weightOf(before);
    this.recordWeight += weightOf(after) - discarded;
    this.#discarded += discarded;
  }
}

/** Adds a member to the set with this key or removes it. An empty set is dropped. */
export function link<K, V>(sets: Map<K, Set<V>>, key: K, member: V, isMember: boolean): void {
  const set = sets.get(key) ?? new Set<V>();
  if (isMember) set.add(member);
  else set.delete(member);
  if (set.size > 0) sets.set(key, set);
  else sets.delete(key);
}
