/** etcd's key-value store as a state machine, with the semantics of etcd 3.7. Every command runs in session 0. */
import type { CommandMeta, Machine, MachineTypes } from '../../cell/machine.js';
import { runAtOnce } from '../../gateway/slices.js';
import { AUTH_SINCE } from './auth.js';
import { hashOf } from './hash.js';
import { denialOf, needOf, renewable } from './permissions.js';
import { isFull, plan } from './plan.js';
import { changesFrom } from './reads.js';
import { LIMITS_SINCE } from './request-limits.js';
import { freeze, restore, save } from './snapshot.js';
import { isDeletion, Store } from './store.js';
import {
  type Advertise,
  type Command,
  type Delete,
  type Grant,
  type Import,
  type KeyValue,
  NO_LEASE,
  type Operation,
  type Put,
  type Result,
  type RevisionEvent,
  type SetLimits,
} from './types.js';
import { LEASE_WEIGHT, weightOf } from './weight.js';

const MIN_TTL = 2;
const MAX_TTL = 9_000_000_000;
/** Ids that count up from here compress well in the log, and are unlikely to be chosen by a client. */
const FIRST_LEASE = 2n ** 52n;
/** Leaves room for more writes than a cell can take in a thousand years. */
const MAX_RAISED_REVISION = 2 ** 52;

export type EtcdTypes = MachineTypes<Store, Command, Result, RevisionEvent>;

export const etcd: Machine<EtcdTypes> = {
  name: 'etcd/1',
  version: 3,
  deltasSince: 3,
  create: () => new Store(),
  apply(store, command, meta) {
    trimHistory(store);
    const need = store.auth.isEnabled ? needOf(command) : undefined;
    const denial = need && denialOf(store, command.as, need);
    if (denial !== undefined) return { result: { error: denial }, events: [] };
    const before = store.revision;
    const result = apply(store, command, meta);
    if (command.do === 'auth') return { result, events: result.error ? [] : [{ authRevision: store.auth.revision }] };
    if (command.do === 'import')
      return { result, events: result.error ? [] : [eventOf(store.revision, command.keys ?? [])] };
    const events: RevisionEvent[] = [];
    for (let revision = before + 1; revision <= store.revision; revision += 1)
      events.push(eventOf(revision, changesFrom(store, revision)));
    return { result, events };
  },
  endSession: () => [],
  skip,
  save,
  freeze,
  restore,
};

const eventOf = (revision: number, changes: readonly KeyValue[]): RevisionEvent => ({
  revision,
  hash: hashOf(changes).toString('base64url', 0, 6),
});

function apply(store: Store, command: Command, { index, version }: CommandMeta): Result {
  switch (command.do) {
    case 'range':
    case 'put':
    case 'delete':
    case 'txn':
      return run(store, command);
    case 'grant':
      return grant(store, command, index);
    case 'import':
      return importPart(store, command, index);
    case 'revoke':
      if (!store.leases.revoke(command.id)) return { error: 'leaseNotFound' };
      deleteKeysOf(store, command.id);
      break;
    case 'compact':
      if (command.revision <= store.compacted) return { error: 'compacted' };
      if (command.revision > store.revision) return { error: 'futureRevision' };
      store.compact(command.revision);
      break;
    case 'quota':
      store.quota = command.bytes;
      break;
    case 'limits':
      if (version >= LIMITS_SINCE) setLimits(store, command);
      break;
    case 'auth': {
      const error = version >= AUTH_SINCE ? store.auth.apply(command.change) : 'invalidAuthManagement';
      if (error !== undefined) return { error };
      break;
    }
    case 'advertise':
      advertise(store, command);
      break;
    case 'renew':
      store.leases.apply({ do: 'renew', ids: renewable(store, command) }, index);
      break;
    case 'expire':
    case 'tick':
      for (const id of store.leases.apply(command, index)) deleteKeysOf(store, id);
  }
  return { revision: store.revision };
}

function run(store: Store, operation: Operation): Result {
  const chosen = plan(store, operation);
  if (chosen.error) return chosen;
  const revision = store.revision + 1;
  const counts: number[] = [];
  for (const step of chosen.steps) {
    if (step.do === 'put') counts.push(put(store, step, revision));
    else if (step.do === 'delete') counts.push(deleteRange(store, step, revision));
  }
  if (counts.some((count) => count > 0)) store.revision = revision;
  return { revision: store.revision, branches: chosen.branches, counts };
}

function put(store: Store, request: Put, revision: number): 1 {
  const { key } = request;
  const current = store.get(key);
  // The key existed when the Txn was checked, but one of its Deletes may have come first.
  const kept = () => current ?? store.index.get(key)!.findLast((kv) => !isDeletion(kv))!;
  store.add({
    key: current?.key ?? key,
    value: request.ignoreValue ? kept().value : request.value,
    createRevision: current?.createRevision ?? revision,
    modRevision: revision,
    version: (current?.version ?? 0) + 1,
    lease: request.ignoreLease ? kept().lease : (request.lease ?? NO_LEASE),
  });
  return 1;
}

function deleteRange(store: Store, request: Delete, revision: number): number {
  const before = store.size;
  runAtOnce(
    store.scan(request, (versions) => {
      if (!isDeletion(versions.at(-1)!)) store.delete(versions[0]!.key, revision, versions);
    }),
  );
  return before - store.size;
}

function grant(store: Store, { id = NO_LEASE, ttl: asked }: Grant, index: number): Result {
  if (asked > MAX_TTL) return { error: 'leaseTtlTooLarge' };
  if (store.leases.get(id) !== undefined) return { error: 'leaseExists' };
  if (isFull(store, LEASE_WEIGHT)) return { error: 'noSpace' };
  const lease = { id: id === NO_LEASE ? nextLeaseId(store, index) : id, ttl: Math.max(MIN_TTL, asked) };
  store.leases.grant(lease.id, lease.ttl * 1_000, index);
  return { revision: store.revision, lease };
}

/** It follows the index, which a restore advances, so an id that was lost with the table is not given out again. */
function nextLeaseId(store: Store, index: number): string {
  for (;;) {
    store.lastLease = Math.max(store.lastLease + 1, index);
    const id = String(FIRST_LEASE + BigInt(store.lastLease));
    if (store.leases.get(id) === undefined) return id;
  }
}

function deleteKeysOf(store: Store, lease: string): void {
  const keys = store.keysOf(lease).sort();
  if (keys.length > 0) store.revision += 1;
  for (const key of keys) store.delete(key, store.revision);
}

function setLimits(store: Store, command: SetLimits): void {
  const chosen = (name: keyof Store['limits']) =>
    Math.max(command[name] ?? store.limits[name], command.onlyRaises ? store.limits[name] : 0);
  store.setLimits({ maxTxnOps: chosen('maxTxnOps'), maxRequestBytes: chosen('maxRequestBytes') });
}

function advertise(store: Store, { gateway, gateways, name, urls, watchers, clusterId }: Advertise): void {
  if (store.clusterId === '0') store.clusterId = clusterId;
  // A gateway with a higher id than the sender's may have joined after the command was sent.
  for (const id of store.members.keys()) if (id < gateway && !gateways.includes(id)) store.members.delete(id);
  store.members.set(gateway, { name, urls, ...(watchers && { watchers }) });
}

function importPart(store: Store, part: Import, index: number): Result {
  const { after = store.revision, revision: floor = 0, leases = [], keys = [], gone = [] } = part;
  if (after !== store.revision) return { error: 'futureRevision' };
  const granted = new Set([NO_LEASE, ...leases.map(([id]) => id)]);
  let revision = Math.max(store.revision + 1, floor);
  let growth = leases.filter(([id]) => store.leases.get(id) === undefined).length * LEASE_WEIGHT;
  for (const kv of keys) {
    if (kv.key === '') return { error: 'emptyKey' };
    if (kv.version < 1) return { error: 'keyNotFound' };
    if (!granted.has(kv.lease) && store.leases.get(kv.lease) === undefined) return { error: 'leaseNotFound' };
    const current = store.get(kv.key);
    growth += weightOf(kv) - (current ? weightOf(current) : 0);
    revision = Math.max(revision, kv.modRevision + 1);
  }
  if (leases.some(([id]) => id === NO_LEASE)) return { error: 'leaseNotFound' };
  if (leases.some(([, ttl]) => ttl > MAX_TTL)) return { error: 'leaseTtlTooLarge' };
  if (revision > MAX_RAISED_REVISION) return { error: 'futureRevision' };
  if (isFull(store, growth)) return { error: 'noSpace' };
  raise(store, revision);
  store.imported = revision;
  for (const key of gone) store.forget(key);
  for (const [id, ttl] of leases) store.leases.grant(id, Math.max(MIN_TTL, ttl) * 1_000, index);
  for (const { key, value, createRevision, modRevision, version, lease } of keys)
    store.overwrite({ key, value, createRevision, modRevision, version, lease });
  return { revision };
}

/** Clients may have seen revisions and leases that the backup lacks. Their watches must fail, so that they list again. */
function skip(store: Store, count: number, keepsClients = false): boolean {
  if (store.revision + store.leases.size + count >= MAX_RAISED_REVISION) return false;
  if (keepsClients) {
    store.revision += count;
    return true;
  }
  for (const [id] of [...store.leases.entries()]) {
    store.leases.revoke(id);
    deleteKeysOf(store, id);
  }
  raise(store, store.revision + Math.max(1, count));
  return true;
}

function raise(store: Store, revision: number): void {
  store.revision = revision;
  store.compact(revision);
}

/**
 * Keeps the history within its half of the quota, for clients that never compact. It runs before a command, so that the
 * command's response can still be read. It frees a tenth more than it must, so that it runs seldom.
 */
function trimHistory(store: Store): void {
  if (2 * store.historyWeight <= store.quota || store.compacted === store.revision) return;
  let excess = store.historyWeight - Math.floor((store.quota * 9) / 20);
  let revision = store.revision;
  for (const change of store.history) {
    const replaced = store.previous(change);
    excess -= (replaced ? weightOf(replaced) : 0) + (isDeletion(change) ? weightOf(change) : 0);
    if (excess > 0) continue;
    revision = Math.min(revision, change.modRevision + 1);
    break;
  }
  store.compact(revision);
}
