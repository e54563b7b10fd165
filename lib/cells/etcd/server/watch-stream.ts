/** The Watch service: the requests of one stream, and the order in which its watchers send. */
import { every } from '../../../base/clock.js';
import { eachInSlices } from '../../gateway/slices.js';
import { toUse } from '../machine/permissions.js';
import { isDeletion } from '../machine/store.js';
import type { DuplexCall, Receiver, Work } from '../wire/calls.js';
import { Code, ERRORS, type Status } from '../wire/errors.js';
import type * as m from '../wire/messages.js';
import { EventType, mapLazily } from '../wire/messages.js';
import type { Context } from './context.js';
import { keyOf } from './requests.js';
import { keyValue, partsOf } from './responses.js';
import { bytesOfChange, type Change, Watcher, type WatcherOwner } from './watcher.js';

/** The id of a response that is not for one watcher. */
const NO_WATCHER = -1n;
/** The largest fragment: etcd's request limit with its allowance for gRPC. */
const FRAGMENT_BYTES = 2 << 20;
/** A stream is not read while this many of its requests wait. */
const MAX_WAITING = 1_000;
/** A key may take megabytes, so the long ones of all watchers have a limit of their own. */
const LONG_KEY_BYTES = 1 << 10;
const MAX_LONG_KEY_BYTES = 32 << 20;

function longKeyBytesOf({ key, end }: Pick<Watcher, 'key' | 'end'>): number {
  const bytes = Math.max(key.length, end.length);
  return bytes > LONG_KEY_BYTES ? bytes : 0;
}

/** A refused watch has the text of the error as gRPC prints it. */
const CODE_NAMES = new Map(Object.entries(Code).map(([name, code]) => [code, name]));
const reasonOf = ({ code, message }: Status): string => `rpc error: code = ${CODE_NAMES.get(code)} desc = ${message}`;

export interface WatchSettings {
  /** The time between two progress notifications for a watcher that asked for them. */
  readonly progressIntervalMs: number;
  /** The limit on the watchers of all clients together. */
  readonly maxWatchers: number;
}

/** The streams of a gateway. */
export class Watches {
  readonly streams = new Set<WatchStream>();
  watchers = 0;
  /** The size of their long keys. */
  longKeyBytes = 0;

  constructor(
    readonly context: Context,
    readonly settings: WatchSettings,
  ) {}

  open(call: DuplexCall<m.WatchResponse>): Receiver<m.WatchRequest> {
    return new WatchStream(this, call);
  }
}

class WatchStream implements Receiver<m.WatchRequest>, WatcherOwner {
  readonly behind = new Set<Watcher>();
  readonly #context: Context;
  /** A compacted watcher is undefined. As in etcd, it keeps its id until the client cancels it. */
  readonly #watchers = new Map<bigint, Watcher | undefined>();
  #nextId = 0n;
  /** Answered in order, each once the state is recent enough for it. */
  readonly #requests: { readonly request: m.WatchRequest['requestUnion']; isReady: boolean }[] = [];
  /** The progress requests that wait for the watchers to catch up, and the watchers whose periodic notification is due. */
  #progressRequests = 0;
  readonly #progressDue = new Set<Watcher>();
  #stopProgress: (() => void) | undefined;
  /** Whether users or roles have changed since the watchers' permissions were checked. Nothing is sent until then. */
  #isCheckDue = false;
  readonly #stopChecking: () => void;
  #isStepDue = false;
  #isWaking = false;

  constructor(
    private readonly watches: Watches,
    private readonly call: DuplexCall<m.WatchResponse>,
  ) {
    this.#context = watches.context;
    watches.streams.add(this);
    this.#context.access.keepLogin(call);
    this.#stopChecking = this.#context.access.onChange(() => {
      this.#isCheckDue = true;
      this.wake();
    });
    call.onCancel(() => this.#close());
  }

  message({ requestUnion: request }: m.WatchRequest): void {
    if (request.case === undefined || !this.#admit()) return;
    const waiting = { request, isReady: !this.#needsSync(request) };
    if (this.#requests.push(waiting) === MAX_WAITING) this.call.pause();
    if (waiting.isReady) return void this.wake();
    this.#context.sync(() => {
      waiting.isReady = true;
      this.wake();
    });
  }

  /** The watchers go on. */
  halfClose(): void {}

  /** A step may run inside `whenWritable`, so this loops where the step would otherwise recurse. */
  wake(): void {
    if (this.#isWaking) return;
    this.#isWaking = true;
    try {
      while (!this.#isStepDue && this.call.isOpen && this.#hasWork) {
        this.#isStepDue = true;
        this.call.whenWritable(() => this.call.inSlices(this.#step()));
      }
    } finally {
      this.#isWaking = false;
    }
  }

  get #hasWork(): boolean {
    if (this.#isCheckDue || this.#requests[0]?.isReady) return true;
    return this.behind.size + this.#progressRequests + this.#progressDue.size > 0;
  }

  /** A watch that resumes names its first revision. If this gateway has reached it, the log has nothing to add. */
  #needsSync(request: m.WatchRequest['requestUnion']): boolean {
    if (request.case !== 'createRequest') return request.case === 'progressRequest';
    const { startRevision, key, rangeEnd } = request.value;
    if (startRevision <= 0n || startRevision > this.#context.store.revision + 1) return true;
    return this.#denialOf({ key: keyOf(key) || '\0', end: keyOf(rangeEnd) }) !== undefined;
  }

  #denialOf(range: Pick<Watcher, 'key' | 'end'>): Status | undefined {
    return this.#context.access.denialOf(this.call, toUse('read', range));
  }

  #admit(): boolean {
    if (this.#context.admit(this.call)) return true;
    this.#close();
    return false;
  }

  *#step(): Work {
    if (!this.#admit()) return;
    const [watcher] = this.behind;
    const [quiet] = this.#progressDue;
    if (this.#isCheckDue) yield* this.#cancelDenied();
    else if (this.#requests[0]?.isReady) this.#answer();
    else if (quiet !== undefined) this.#sendProgressOf(quiet);
    else if (watcher !== undefined) yield* this.#sendEvents(watcher);
    else if (this.#progressRequests > 0) this.#sendProgress();
    this.#isStepDue = false;
    this.wake();
  }

  *#cancelDenied(): Work {
    this.#isCheckDue = false;
    yield* eachInSlices(this.#watchers.values(), (watcher) => {
      const denial = watcher && this.#denialOf(watcher);
      if (watcher === undefined || denial === undefined) return;
      const { access } = this.#context;
      access.logRefusal(this.call, toUse('read', watcher), denial);
      if (denial === ERRORS.permissionDenied) return this.#cancel(watcher.id, reasonOf(denial));
      // Authentication has just been enabled. After this code, a client that has a password logs in and resumes its watches.
      this.call.fail(access.hasLoggedIn(this.call) ? denial : { ...denial, code: Code.Unavailable });
      this.#close();
    });
  }

  #answer(): void {
    const { request } = this.#requests.shift()!;
    if (request.case === 'createRequest') this.#create(request.value);
    else if (request.case === 'cancelRequest') this.#cancel(request.value.watchId);
    else this.#progressRequests += 1;
    if (this.#requests.length === MAX_WAITING - 1) this.call.resume();
  }

  #create(request: m.WatchCreateRequest): void {
    const { watches } = this;
    const context = this.#context;
    const header = context.header();
    while (request.watchId === 0n && this.#watchers.has(this.#nextId)) this.#nextId += 1n;
    const watcher = new Watcher(request.watchId || this.#nextId, request, this);
    const cancelReason = this.#refusalOf(watcher);
    if (cancelReason !== undefined)
      return void this.call.send({ header, watchId: NO_WATCHER, created: true, canceled: true, cancelReason });
    if (request.watchId === 0n) this.#nextId += 1n;
    this.#watchers.set(watcher.id, watcher);
    watches.watchers += 1;
    watches.longKeyBytes += longKeyBytesOf(watcher);
    context.observers.add(watcher);
    if (watcher.start > 0 && watcher.start <= context.store.revision) {
      watcher.mark(watcher.start);
      watcher.mark(context.store.revision);
    }
    if (watcher.wantsProgress)
      this.#stopProgress ??= every(context.clock, watches.settings.progressIntervalMs, () => this.#planProgress());
    this.call.send({ header, watchId: watcher.id, created: true });
  }

  #refusalOf({ id, key, end, start }: Watcher): string | undefined {
    if (start < 0) return ERRORS.compacted.message;
    const denial = this.#denialOf({ key, end });
    if (denial !== undefined) {
      this.#context.access.logRefusal(this.call, toUse('read', { key, end }), denial);
      return reasonOf(denial);
    }
    if (end <= key) return 'mvcc: watcher range is empty';
    if (this.#watchers.has(id)) return 'mvcc: duplicate watch ID provided on the WatchStream';
    const { maxWatchers } = this.watches.settings;
    const isTooLong = this.watches.longKeyBytes + longKeyBytesOf({ key, end }) > MAX_LONG_KEY_BYTES;
    if (this.watches.watchers < maxWatchers && !isTooLong) return undefined;
    const limit = isTooLong
      ? `${MAX_LONG_KEY_BYTES} bytes for watched keys above ${LONG_KEY_BYTES} bytes`
      : `${maxWatchers} watchers`;
    const why = `the gateway has reached its limit of ${limit}. Cancel watches, or add gateways`;
    this.#context.warn('watches', `Refused a watch from ${this.call.connection.address}: ${why}.`);
    return `tenure: ${why}`;
  }

  #cancel(watchId: bigint, cancelReason = ''): void {
    if (this.#remove(watchId))
      this.call.send({ header: this.#context.header(), watchId, canceled: true, cancelReason });
  }

  *#sendEvents(watcher: Watcher): Work {
    const context = this.#context;
    const { store } = context;
    const watchId = watcher.id;
    if (watcher.next < store.compacted) {
      this.#stop(watcher);
      this.#watchers.set(watchId, undefined);
      const compactRevision = BigInt(store.compacted);
      return void this.call.send({ header: context.header(0), watchId, canceled: true, compactRevision });
    }
    const { changes, revision } = yield* watcher.advance(store.view());
    if (changes.length === 0) return;
    watcher.isQuiet = false;
    context.counts.events += changes.length;
    // Some clients resume after the header's revision, so it must not cover events that are still to come.
    const header = context.header(revision);
    const parts = watcher.allowsFragments ? yield* partsOf(changes, FRAGMENT_BYTES, bytesOfChange) : [changes];
    for (const part of parts)
      this.call.send({ header, watchId, events: mapLazily(part, eventOf), fragment: part !== parts.at(-1) });
  }

  /** It speaks for every watcher of the stream, so none may be behind or start in the future. */
  #sendProgress(): void {
    this.#progressRequests -= 1;
    const watchers = [...this.#watchers.values()].filter((watcher) => watcher !== undefined);
    if (watchers.length > 0 && watchers.every((watcher) => this.#isCurrent(watcher)))
      this.call.send({ header: this.#context.header(), watchId: NO_WATCHER });
  }

  #sendProgressOf(watcher: Watcher): void {
    this.#progressDue.delete(watcher);
    if (this.#isCurrent(watcher)) this.call.send({ header: this.#context.header(), watchId: watcher.id });
  }

  #isCurrent(watcher: Watcher): boolean {
    return !this.behind.has(watcher) && watcher.start <= this.#context.store.revision;
  }

  #planProgress(): void {
    for (const watcher of this.#watchers.values()) {
      if (!watcher?.wantsProgress) continue;
      if (watcher.isQuiet) this.#progressDue.add(watcher);
      watcher.isQuiet = true;
    }
    this.wake();
  }

  #stop(watcher: Watcher): void {
    this.watches.longKeyBytes -= longKeyBytesOf(watcher);
    this.#context.observers.delete(watcher);
    this.behind.delete(watcher);
    this.#progressDue.delete(watcher);
  }

  #remove(id: bigint): boolean {
    const watcher = this.#watchers.get(id);
    if (!this.#watchers.delete(id)) return false;
    if (watcher !== undefined) this.#stop(watcher);
    this.watches.watchers -= 1;
    return true;
  }

  #close(): void {
    this.#stopProgress?.();
    this.#stopChecking();
    for (const id of this.#watchers.keys()) this.#remove(id);
    this.watches.streams.delete(this);
  }
}

const eventOf = ({ kv, previous }: Change): m.Init<m.Event> => ({
  type: isDeletion(kv) ? EventType.DELETE : EventType.PUT,
  kv: keyValue(kv),
  ...(previous && { prevKv: keyValue(previous) }),
});
