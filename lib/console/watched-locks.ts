/** Reads the locks and the keys of `Once` while a page asks for them, and performs an operator's actions on them. */
import { type Clock, realClock } from '../base/clock.js';
import { isTenureError } from '../base/errors.js';
import { badOption } from '../base/option-checks.js';
import { isLockName } from '../names/locks.js';
import { checkLockKey, type LockId } from '../recipes/lock-keys.js';
import { DynamoOnceStore } from '../recipes/once/dynamodb.js';
import { parseTypedResult } from '../recipes/once/json.js';
import { Once } from '../recipes/once/once.js';
import { onceStatusOf } from '../recipes/once/status.js';
import type { OnceKey } from '../recipes/once/unknown-keys.js';
import {
  effectOf,
  isRevocable,
  leasesMatching,
  readLeases,
  revokeLease,
  type Table,
  titleOf,
} from '../recipes/operator/leases.js';
import { heldLeaseOf } from '../recipes/operator/table-scan.js';
import { oncePart } from '../recipes/status.js';
import { ImpossibleAction, type LockAction } from './console-source.js';
import { readIndexedKeys, withIndexedKeys } from './indexed-keys.js';
import { keyRowOf } from './key-row.js';
import { LockScan, REST_MS_PER_PAGE } from './lock-scan.js';
import type { KeyRow, LockList, LockRows, LocksQuery, LocksView } from './locks-view.js';
import { type Reading, Sample } from './sample.js';
import { tableTrouble } from './table-trouble.js';

const STEP_MS = 1_000;
/** A scan that no page has asked for during this time starts over. */
const ABANDONED_MS = 60_000;
/** A lock without a key takes a request for each possible permit. */
const LOOKUP_MS = { withKey: 1_500, withoutKey: 10_000 };
const MAX_LOOKUPS = 20;
/** Most tables have no index of `Once`, so a query that has failed is seldom repeated. */
const INDEX_MS = { afterSuccess: 10_000, afterFailure: 300_000 };

type KeyAction = Exclude<LockAction, { action: 'revokeLock' }>;

export class WatchedLocks {
  /** The scan in progress, or else the last one. */
  #scan: LockScan | undefined;
  /** The last scan that has ended. It is shown until the next has. */
  #ended: LockScan | undefined;
  #dueAt = 0;
  readonly #steps: Sample<LockScan> | undefined;
  readonly #indexed: Sample<OnceKey[]>;
  readonly #lookups = new Map<string, Sample<LockRows>>();
  /** The actions that are in progress, by key. One may wait out a lease. */
  readonly #pending = new Map<string, 'resolve' | 'forget'>();

  constructor(
    private readonly table: Table,
    mayScan: boolean,
    private readonly clock: Clock = realClock,
  ) {
    const describe = (error: unknown) => tableTrouble(error, table.tableName, 'dynamodb:Scan on it');
    const freshMs = ({ value }: Reading<LockScan>) => (value === undefined ? REST_MS_PER_PAGE : this.#restMs);
    this.#steps = mayScan ? new Sample({ load: () => this.#step(), freshMs, describe }, clock) : undefined;
    const indexFreshMs = ({ value }: Reading<OnceKey[]>) => INDEX_MS[value ? 'afterSuccess' : 'afterFailure'];
    this.#indexed = new Sample({ load: () => readIndexedKeys(table), freshMs: indexFreshMs, describe }, clock);
  }

  async list(): Promise<Reading<LockList> | undefined> {
    if (this.#steps === undefined) return undefined;
    const [{ trouble }, { value: indexed = [] }] = await Promise.all([this.#steps.read(), this.#indexed.read()]);
    const list = (this.#ended ?? (trouble === undefined ? this.#scan : undefined))?.list;
    if (list === undefined) return { trouble };
    return { value: this.#withPending(withIndexedKeys(list, indexed)), trouble };
  }

  async read({ name, key, isFresh = false }: LocksQuery): Promise<LocksView> {
    const lookup = name === undefined ? undefined : await this.#lookUp({ name, key }, isFresh);
    return { tableName: this.table.tableName, list: await this.list(), lookup };
  }

  /** @returns a description of the result. @throws ImpossibleAction, TenureError */
  async act(action: LockAction): Promise<string> {
    const lock = checkedLock(action);
    try {
      return await (action.action === 'revokeLock' ? this.#revoke(lock, action) : this.#settleAlone(action));
    } finally {
      this.#lookups.delete(idOf(lock));
      await this.#lookup(lock).read();
      this.#indexed.expire();
    }
  }

  /** A mistyped name does not hide the lists. */
  async #lookUp(lock: LockId, isFresh: boolean): Promise<LocksView['lookup']> {
    try {
      checkedLock(lock);
    } catch (error) {
      if (!isTenureError(error, 'BadOption')) throw error;
      return { trouble: error.message, isInvalid: true };
    }
    if (isFresh) this.#lookups.delete(idOf(lock));
    const reading = await this.#lookup(lock).read();
    return reading.value === undefined ? reading : { value: this.#withPending(reading.value) };
  }

  #withPending<Rows extends LockRows>(rows: Rows): Rows {
    const marked = (key: KeyRow): KeyRow => {
      const pending = this.#pending.get(idOf(key));
      return pending === undefined ? key : { ...key, pending };
    };
    return { ...rows, keys: rows.keys.map(marked) };
  }

  async #revoke(lock: LockId, seen: Extract<LockAction, { action: 'revokeLock' }>): Promise<string> {
    const subject = `${seen.holder} with token ${seen.token} (${seen.part}) of the ${titleOf(lock)}`;
    const [lease] = leasesMatching((await readLeases(this.table, lock)).leases, seen);
    if (lease !== undefined && isRevocable(lease, seen.dead)) {
      const { revoked } = await revokeLease(this.table, lease, seen.dead);
      if (revoked) return `revoked ${subject}. ${effectOf(lease, seen.dead)}`.replace(/\.$/, '');
    }
    throw new ImpossibleAction(`Nothing was revoked, because the lease of ${subject} has already ended.`);
  }

  /** The earlier action would win anyway, so a later one is refused at once, instead of after a lease. */
  async #settleAlone(action: KeyAction): Promise<string> {
    const id = idOf(action);
    const earlier = this.#pending.get(id);
    if (earlier !== undefined)
      throw new ImpossibleAction(`Nothing was changed, because an operator is already waiting to ${earlier} this key.`);
    this.#pending.set(id, action.action === 'resolveKey' ? 'resolve' : 'forget');
    try {
      return await this.#settle(action);
    } catch (error) {
      throw isTenureError(error, 'RecordTooLarge') ? new ImpossibleAction(error.message) : error;
    } finally {
      this.#pending.delete(id);
    }
  }

  async #settle(action: KeyAction): Promise<string> {
    const { name, key, token } = action;
    const once = new Once({ ...this.table, name, key });
    const title = `key ${JSON.stringify(key)} of ${name}`;
    if (action.action === 'forgetKey') {
      if (await once.forget({ state: action.state, token }))
        return `the ${title} is forgotten. The next caller runs the work`;
    } else {
      const result = parseTypedResult(action.result);
      if (await once.resolve({ token }, result)) return `the ${title} is resolved. Later callers get this result`;
    }
    const now = await once.status();
    const state = now === undefined ? 'has no try' : `is ${now.state}, with token ${now.token}`;
    throw new ImpossibleAction(`Nothing was changed for token ${token}: the ${title} ${state}.`);
  }

  get #restMs(): number {
    return this.#scan!.state === 'scanning' ? STEP_MS : this.#scan!.pages * REST_MS_PER_PAGE;
  }

  async #step(): Promise<LockScan> {
    const { mono, wall } = this.clock.now();
    const isAbandoned = mono > this.#dueAt + ABANDONED_MS;
    if (isAbandoned) this.#ended = undefined;
    if (isAbandoned || this.#scan?.state !== 'scanning') this.#scan = new LockScan(this.table, wall);
    const scan = this.#scan;
    await scan.advance().finally(() => {
      this.#dueAt = this.clock.now().mono + this.#restMs;
    });
    if (scan.state !== 'scanning') this.#ended = scan;
    return scan;
  }

  #lookup(lock: LockId): Sample<LockRows> {
    const id = idOf(lock);
    const options = {
      load: () => this.#readOne(lock),
      freshMs: () => (lock.key === undefined ? LOOKUP_MS.withoutKey : LOOKUP_MS.withKey),
      describe: (error: unknown) => tableTrouble(error, this.table.tableName, 'the role "lock" for this name'),
    };
    const sample = this.#lookups.get(id) ?? new Sample(options, this.clock);
    // The map is in the order of use.
    this.#lookups.delete(id);
    this.#lookups.set(id, sample);
    if (this.#lookups.size > MAX_LOOKUPS) this.#lookups.delete(this.#lookups.keys().next().value!);
    return sample;
  }

  async #readOne(lock: LockId): Promise<LockRows> {
    const at = this.clock.now().wall;
    const { name, key } = lock;
    const { leases, malformed } = await readLeases(this.table, lock);
    const held = leases.filter(({ part }) => part !== 'once').flatMap((lease) => heldLeaseOf(lock, lease) ?? []);
    const hasOnce = key !== undefined && leases.some(({ part }) => part === 'once');
    const keys = hasOnce ? await this.#readKey(name, key) : [];
    const rows = { held, keys, malformed: malformed.map(({ message }) => message), at };
    for (const scan of new Set([this.#scan, this.#ended])) scan?.correct(lock, rows);
    return rows;
  }

  async #readKey(name: string, key: string): Promise<KeyRow[]> {
    const record = await new DynamoOnceStore(
      { ...this.table, clock: this.clock },
      oncePart({ name, key }).place,
    ).read();
    const status = onceStatusOf(record, Date.now());
    return status === undefined ? [] : [keyRowOf({ name, key, ...status }, record!.lease)];
  }
}

const idOf = ({ name, key = '' }: LockId): string => `${name}#${key}`;

function checkedLock({ name, key }: LockId): LockId {
  if (!isLockName(name)) throw badOption("A lock's name", '1 to 48 letters, digits, ".", "_" or "-"', name);
  return { name, key: key === undefined ? undefined : checkLockKey(key) };
}
