/**
 * The Lock and Election services. They use the keys of the Go client's `concurrency` package, so both can share a lock:
 * each contender puts `name/<lease in hex>`, and the key that was created first holds it.
 */
import { type Need, toRun, toUse } from '../machine/permissions.js';
import { type Reading, read } from '../machine/reads.js';
import { countUpTo, endOf, type View } from '../machine/store.js';
import {
  type Compare,
  type Done,
  type KeyValue,
  NO_LEASE,
  OPERATOR,
  type Operation,
  type Txn,
} from '../machine/types.js';
import type { Call, Services, StreamCall, UnaryCall, Work } from '../wire/calls.js';
import { Code, type Status } from '../wire/errors.js';
import type * as m from '../wire/messages.js';
import type { Context, Reader } from './context.js';
import type { KeyObserver } from './key-observers.js';
import { base64Of, keyOf } from './requests.js';
import { keyBytes, keyValue } from './responses.js';

/** The TTL of the lease that a request without one gets. */
const DEFAULT_TTL = 60;

const unknown = (message: string): Status => ({ code: Code.Unknown, message });
const SESSION_EXPIRED = unknown('mutex: session is expired');
const NOT_LEADER = unknown('election: not leader');
const NO_LEADER = unknown('election: no leader');
const NO_LEADER_KEY = unknown('"leader" field must be provided');

/** A key in the queue of a lock or an election. */
interface Contender {
  readonly name: string;
  readonly key: string;
  readonly createRevision: number;
}

export function concurrencyServices(
  context: Context,
): Pick<Services, 'lock' | 'unlock' | 'campaign' | 'proclaim' | 'leader' | 'observe' | 'resign'> {
  const write = (call: Call, operation: Operation, bytes: number, done: (result: Done) => void) =>
    context.write(withUnknownCodes(call), operation, bytes, done);
  const withLease = (call: Call, lease: bigint, then: (lease: string) => void) => {
    if (String(lease) !== NO_LEASE) then(String(lease));
    else context.write(withUnknownCodes(call), { do: 'grant', ttl: DEFAULT_TTL }, 0, (done) => then(done.lease!.id));
  };
  /** A contender must be allowed to read the queue before it joins. */
  const withQueue = (call: Call, name: Uint8Array, lease: bigint, then: (lease: string) => void) =>
    context.authorize(withUnknownCodes(call), toReadQueue(keyOf(name)), () => withLease(call, lease, then));
  const readQueue = (call: Call, name: Uint8Array, step: (name: string) => void) =>
    context.readLatest(withUnknownCodes(call), toReadQueue(keyOf(name)), () => step(keyOf(name)));
  return {
    lock(request, call, bytes) {
      withQueue(call, request.name, request.lease, (lease) => {
        const name = keyOf(request.name);
        const key = contenderKey(name, lease);
        write(call, ifCreatedAt(key, 0, { do: 'put', key, value: '', lease }), bytes, (done) =>
          contend(context, call, { name, key }, done, (isHeld) =>
            isHeld ? call.respond({ header: context.header(), key: keyBytes(key) }) : call.fail(SESSION_EXPIRED),
          ),
        );
      });
    },
    unlock({ key }, call, bytes) {
      write(call, { do: 'delete', key: keyOf(key) }, bytes, () => call.respond({ header: context.header() }));
    },
    campaign(request, call, bytes) {
      withQueue(call, request.name, request.lease, (lease) => {
        const name = keyOf(request.name);
        const value = base64Of(request.value);
        const key = contenderKey(name, lease);
        const put = { do: 'put', key, value, lease } as const;
        const proclaim = onlyIf({ key, target: 'value', is: '!=', operand: value }, put);
        write(call, { ...ifCreatedAt(key, 0, put), failure: [proclaim] }, bytes, (done) => {
          const rev = BigInt(context.store.get(key)!.createRevision);
          const leader = { name: keyBytes(name), key: keyBytes(key), rev, lease: BigInt(lease) };
          // As in etcd, the header is from before a new value was proclaimed.
          const header = context.header(done.branches![1] ? done.revision - 1 : done.revision);
          contend(context, call, { name, key }, done, (isHeld) =>
            isHeld ? call.respond({ header, leader }) : call.fail(NOT_LEADER),
          );
        });
      });
    },
    proclaim({ leader, value }, call, bytes) {
      if (leader === undefined) return call.fail(NO_LEADER_KEY);
      withLease(call, leader.lease, (lease) => {
        const key = keyOf(leader.key);
        const txn = ifCreatedAt(key, Number(leader.rev), { do: 'put', key, value: base64Of(value), lease });
        write(call, txn, bytes, ({ branches }) =>
          branches![0] ? call.respond({ header: context.header() }) : call.fail(NOT_LEADER),
        );
      });
    },
    resign({ leader }, call, bytes) {
      if (leader === undefined) return call.fail(NO_LEADER_KEY);
      const txn = withdrawal({ key: keyOf(leader.key), createRevision: Number(leader.rev) });
      write(call, txn, bytes, () => call.respond({ header: context.header() }));
    },
    leader: (request, call) => readQueue(call, request.name, (name) => call.inSlices(sendLeader(context, call, name))),
    observe: (request, call) => readQueue(call, request.name, (name) => observe(context, call, name)),
  };
}

function* sendLeader(context: Context, call: UnaryCall<m.LeaderResponse>, name: string): Work {
  const view = context.store.view();
  const kv = yield* firstOf(view, name);
  if (kv === undefined) call.fail(NO_LEADER);
  else call.respond({ header: context.header(view.revision), kv: keyValue(kv) });
}

/** Waits until no older key is left, and tells whether the contender's own is still there. */
function contend(
  context: Context,
  call: Call,
  { name, key }: Pick<Contender, 'name' | 'key'>,
  { branches }: Done,
  answer: (isHeld: boolean) => void,
): void {
  const { observers, cell, hangUps } = context;
  const contender = { name, key, createRevision: context.store.get(key)!.createRevision };
  const withdraw = () => {
    // After a hang-up the client continues with the same key at another gateway, and a late delete would take its lock.
    if (context.hangUps === hangUps && cell.isServing)
      cell.write(0, { ...withdrawal(contender), as: OPERATOR }, () => {}, { flow: call, isUrgent: true });
  };
  if (!call.isOpen) return void (branches![0] && withdraw());

  let observer: KeyObserver | undefined;
  const giveUp = () => {
    stopGuarding();
    if (observer !== undefined) observers.delete(observer);
    // A key that an earlier call has put may hold the lock, unless this call has found an older one.
    if (observer !== undefined || branches![0]) withdraw();
  };
  const reader = withUnknownCodes(call, giveUp);
  const need = toContend(name, key);
  const stopGuarding = context.access.guard(reader, need);
  const finish = () => {
    stopGuarding();
    answer(context.store.get(key)?.createRevision === contender.createRevision);
  };
  const wake = () => {
    observers.delete(observer!);
    check();
  };
  // It scans the whole queue, and one batch can add or wake thousands of contenders, so each waits for a time slice.
  const search = () => predecessorOf(context.store.view(), contender);
  const check = () => context.readLocal(reader, need, () => call.inSlices(findThen(search, onFound)));
  function onFound(predecessor: KeyValue | undefined): void {
    if (predecessor === undefined)
      return void (observer === undefined ? finish() : context.readLatest(reader, need, finish));
    observer = { key: predecessor.key, end: endOf({ key: predecessor.key }), wake };
    // It may have left during the search.
    if (context.store.get(predecessor.key) === predecessor) observers.add(observer);
    else check();
  }
  call.onCancel(giveUp);
  check();
}

/** Sends the leader, each value that it proclaims, and then the next leader. */
function observe(context: Context, call: StreamCall<m.LeaderResponse>, name: string): void {
  let sent: KeyValue | undefined;
  let isStepDue = false;
  const wake = () => {
    if (isStepDue) return;
    isStepDue = true;
    call.whenWritable(() => {
      isStepDue = false;
      if (context.admit(call)) call.inSlices(findThen(search, send));
      else stop();
    });
  };
  const search = () => nextToObserve(context.store.view(), name, sent);
  function send(next: KeyValue | undefined): void {
    if (next === undefined) return;
    sent = next;
    call.send({ header: context.header(), kv: keyValue(next) });
    if (context.store.get(next.key) !== next) context.clock.after(0, wake);
  }
  const observer = { ...keysOf(name), wake };
  const stop = () => {
    stopGuarding();
    context.observers.delete(observer);
  };
  const stopGuarding = context.access.guard(withUnknownCodes(call, stop), toReadQueue(name));
  context.observers.add(observer);
  call.onCancel(stop);
  wake();
}

/** The search starts with the first slice, and so takes its view then. */
function* findThen<T>(search: () => Reading<T>, then: (found: T) => void): Work {
  then(yield* search());
}

function* nextToObserve(view: View, name: string, sent: KeyValue | undefined): Reading<KeyValue | undefined> {
  if (sent === undefined) return yield* firstOf(view, name);
  const versions = view.index.get(sent.key) ?? [];
  if (versions.at(-1) === sent) return undefined;
  const next = versions[countUpTo(versions, sent.modRevision)];
  return next?.createRevision === sent.createRevision ? next : yield* firstOf(view, name);
}

/** `0` is the character after `/`. */
const keysOf = (name: string) => ({ key: `${name}/`, end: `${name}0` });

const toReadQueue = (name: string): Need => toUse('read', keysOf(name));

const toContend = (name: string, key: string): Need =>
  toRun({
    do: 'txn',
    compare: [],
    success: [
      { do: 'range', ...keysOf(name) },
      { do: 'delete', key },
    ],
    failure: [],
  });

const contenderKey = (name: string, lease: string): string => `${name}/${BigInt(lease).toString(16)}`;

function* findKey(view: View, name: string, sortOrder: 'ascend' | 'descend', maxCreateRevision?: number) {
  const found = yield* read(view, {
    do: 'range',
    ...keysOf(name),
    sortTarget: 'create',
    sortOrder,
    limit: 1,
    maxCreateRevision,
  });
  return found.error ? undefined : found.kvs[0];
}

const firstOf = (view: View, name: string): Reading<KeyValue | undefined> => findKey(view, name, 'ascend');

const predecessorOf = (view: View, { name, createRevision }: Contender): Reading<KeyValue | undefined> =>
  findKey(view, name, 'descend', createRevision - 1);

const onlyIf = (compare: Compare, operation: Operation): Txn => ({
  do: 'txn',
  compare: [compare],
  success: [operation],
  failure: [],
});

const ifCreatedAt = (key: string, revision: number, operation: Operation): Txn =>
  onlyIf({ key, target: 'create', is: '=', operand: revision }, operation);

const withdrawal = ({ key, createRevision }: Pick<Contender, 'key' | 'createRevision'>): Txn =>
  ifCreatedAt(key, createRevision, { do: 'delete', key });

/**
 * In etcd these services are clients of its KV service, and pass its errors on with their text but without their code.
 * @param onFail runs before the call fails
 */
const withUnknownCodes = (call: Call, onFail?: () => void): Reader => ({
  connection: call.connection,
  credentials: call.credentials,
  requiresLeader: call.requiresLeader,
  whenWritable: (step) => call.whenWritable(step),
  fail(status) {
    onFail?.();
    call.fail(status.code === Code.Unavailable ? status : unknown(status.message));
  },
});
