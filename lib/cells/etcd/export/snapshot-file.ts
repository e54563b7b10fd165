/**
 * The file that `etcdctl snapshot save` writes: etcd's bbolt database, and then its SHA-256. It names no storage version
 * and no members, so that every release from 3.4 on restores it.
 */
import { createHash } from 'node:crypto';
import { eachInSlices, runAtOnce, type Sliced, sortInSlices } from '../../gateway/slices.js';
import { type Auth, compareNames } from '../machine/auth.js';
import { DEFAULT_LIMITS } from '../machine/request-limits.js';
import { countUpTo, isDeletion, type Store, type View } from '../machine/store.js';
import type { KeyValue } from '../machine/types.js';
import { keyBytes, keyValue, permission } from '../server/responses.js';
import { measureFrame, PREFIX_BYTES } from '../wire/grpc-frame.js';
import { type MessageName, schemaOf } from '../wire/schema.js';
import { type Bucket, type Entry, layOutDatabase } from './bbolt.js';

export interface SnapshotFile {
  /** The size of the database, without the checksum. */
  readonly databaseBytes: number;
  /** Making a chunk takes one slice. The last chunk is the checksum. */
  readonly chunks: Generator<Buffer, void>;
}

type Leases = readonly (readonly [id: string, lease: { readonly ttlMs: number }])[];

const CHUNK_BYTES = 32 << 10;
/** etcd's default `--quota-backend-bytes`. */
const BACKEND_BYTES = 2 ** 31;
const EMPTY_BUCKETS = ['alarm', 'cluster', 'members', 'members_removed'];

/** The file shows the store as it is during this call, whatever is written between the slices. */
export const snapshotFile = (store: Store): Sliced<SnapshotFile> =>
  layOut(store.view(), [...store.leases.entries()], authBuckets(store.auth));

/** Tells what the file of this store lacks, if anything. */
export function lossOf({ auth }: Store): string | undefined {
  if (![...auth.users.values()].some(({ verifier }) => verifier !== undefined)) return undefined;
  const next = auth.isEnabled
    ? 'Authentication stays on, so log in to the restored etcd with a client certificate for the name root, and set them again.'
    : 'Set them again in the restored etcd.';
  return `etcd's snapshot file has the users and roles but not their passwords, because etcd reads only bcrypt hashes. ${next}`;
}

/** Names the flags that etcd needs to take what the cell takes, if any. The file cannot hold them. */
export function flagsFor({ limits, quota }: Pick<Store, 'limits' | 'quota'>): string | undefined {
  const flags = [
    limits.maxRequestBytes > DEFAULT_LIMITS.maxRequestBytes && `--max-request-bytes ${limits.maxRequestBytes}`,
    limits.maxTxnOps > DEFAULT_LIMITS.maxTxnOps && `--max-txn-ops ${limits.maxTxnOps}`,
    // The pages of etcd's database may be half empty.
    2 * quota > BACKEND_BYTES && `--quota-backend-bytes ${2 * quota}`,
  ].filter(Boolean);
  if (flags.length === 0) return undefined;
  return `The cell's limits are above etcd's defaults. Start each member with ${flags.join(' ')}, or it refuses writes that the cell takes.`;
}

/** The whole file, for a caller that serves no clients. */
export const snapshotChunks = (store: Store): Iterable<Buffer> => runAtOnce(snapshotFile(store)).chunks;

function* layOut(view: View, leases: Leases, auth: readonly Bucket[]): Sliced<SnapshotFile> {
  const buckets = [
    yield* keyBucket(view),
    yield* leaseBucket(leases),
    metaBucket(view),
    ...auth,
    ...EMPTY_BUCKETS.map((name) => ({ name, entries: () => [] })),
  ];
  const { bytes, pages } = yield* layOutDatabase(buckets.sort((a, b) => (a.name < b.name ? -1 : 1)));
  return { databaseBytes: bytes, chunks: withChecksum(pages) };
}

/** Every version by its revision: those that have outlived the last compaction, and then the history. */
function* keyBucket({ index, history, compacted, revision }: View): Sliced<Bucket> {
  const survivors: KeyValue[] = [];
  yield* eachInSlices(index.values(), ([oldest]) => {
    if (oldest!.modRevision < compacted) survivors.push(oldest!);
  });
  const sorted = yield* sortInSlices(survivors, (a, b) => a.modRevision - b.modRevision);
  const versions = sorted.concat(history.slice(0, countUpTo(history, revision)));
  function* entries(): Generator<Entry> {
    let main = 0;
    let sub = 0;
    for (const kv of versions) {
      sub = kv.modRevision === main ? sub + 1 : 0;
      main = kv.modRevision;
      if (isDeletion(kv)) yield [revisionKey(main, sub, 't'), encode('KeyValue', { key: keyBytes(kv.key) })];
      else yield [revisionKey(main, sub), encode('KeyValue', keyValue(kv))];
    }
  }
  return { name: 'key', entries };
}

/** A lease has no remaining time in the file, so etcd starts its whole TTL anew, and it cannot end early. */
function* leaseBucket(leases: Leases): Sliced<Bucket> {
  const rows: { readonly id: bigint; readonly ttlMs: number }[] = [];
  yield* eachInSlices(leases, ([id, { ttlMs }]) => rows.push({ id: BigInt.asUintN(64, BigInt(id)), ttlMs }));
  const sorted = yield* sortInSlices(rows, (a, b) => (a.id < b.id ? -1 : 1));
  function* entries(): Generator<Entry> {
    for (const { id, ttlMs } of sorted) {
      const key = Buffer.allocUnsafe(8);
      key.writeBigUInt64BE(id);
      yield [key, encode('StoredLease', { ID: BigInt.asIntN(64, id), TTL: BigInt(ttlMs / 1_000) })];
    }
  }
  return { name: 'lease', entries };
}

function authBuckets({ isEnabled, revision, ...auth }: Auth): Bucket[] {
  const sorted = <T>(table: ReadonlyMap<string, T>) => [...table].sort(([a], [b]) => compareNames(a, b));
  const users = sorted(auth.users);
  const roles = sorted(auth.roles);
  function* settings(): Generator<Entry> {
    if (revision === 1) return;
    const value = Buffer.alloc(8);
    value.writeBigUInt64BE(BigInt(revision));
    yield [Buffer.from('authEnabled'), Buffer.of(Number(isEnabled))];
    yield [Buffer.from('authRevision'), value];
  }
  function* userEntries(): Generator<Entry> {
    for (const [text, { roles, noPassword }] of users) {
      const name = Buffer.from(text);
      yield [name, encode('StoredUser', { name, roles, options: { noPassword } })];
    }
  }
  function* roleEntries(): Generator<Entry> {
    for (const [text, role] of roles) {
      const name = Buffer.from(text);
      yield [name, encode('StoredRole', { name, keyPermission: role.map(permission) })];
    }
  }
  return [
    { name: 'auth', entries: settings },
    { name: 'authUsers', entries: userEntries },
    { name: 'authRoles', entries: roleEntries },
  ];
}

/** etcd continues from the last change or the compacted revision, whichever is higher. A repair may have skipped past both. */
function metaBucket(view: View): Bucket {
  const { history, revision } = view;
  const changed = history[countUpTo(history, revision) - 1]?.modRevision ?? 1;
  const compacted = changed < revision ? revision : view.compacted;
  const names = compacted < 0 ? [] : ['finishedCompactRev', 'scheduledCompactRev'];
  return { name: 'meta', entries: () => names.map((name) => [Buffer.from(name), revisionKey(compacted, 0)]) };
}

/**
 * @param sub the number of the change within its revision
 * @param mark `t` for a tombstone
 */
function revisionKey(main: number, sub: number, mark = ''): Buffer {
  const key = Buffer.allocUnsafe(17 + mark.length);
  key.writeBigUInt64BE(BigInt(main));
  key.write('_', 8);
  key.writeBigUInt64BE(BigInt(sub), 9);
  if (mark) key.write(mark, 17);
  return key;
}

const encode = (name: MessageName, message: object): Buffer =>
  Buffer.concat([...runAtOnce(measureFrame(schemaOf(name), message)).pieces]).subarray(PREFIX_BYTES);

function* withChecksum(pages: Iterable<Buffer>): Generator<Buffer, void> {
  const hash = createHash('sha256');
  let waiting: Buffer[] = [];
  let bytes = 0;
  for (const page of pages) {
    if (bytes >= CHUNK_BYTES) {
      yield Buffer.concat(waiting);
      waiting = [];
      bytes = 0;
    }
    hash.update(page);
    waiting.push(page);
    bytes += page.length;
  }
  yield Buffer.concat(waiting);
  yield hash.digest();
}
