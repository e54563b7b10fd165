/** One scan of the table for locks and keys. It advances a few pages at a time, and keeps a bounded number of rows. */
import type { TenureError } from '../base/errors.js';
import type { Item } from '../dynamo/item.js';
import { type ScanTally, scanPage } from '../dynamo/scan.js';
import type { LockId } from '../recipes/lock-keys.js';
import type { OnceKey } from '../recipes/once/unknown-keys.js';
import type { Table } from '../recipes/operator/leases.js';
import { type HeldLease, lockOrKeyIn, locksAndKeys, needsOperator } from '../recipes/operator/table-scan.js';
import { keyRowOf } from './key-row.js';
import type { LockList, LockRows } from './locks-view.js';

/** A page is 1 MB. */
export const READ_UNITS_PER_PAGE = 128;
/** The rest after a scan grows with the table, so that the average load does not. */
export const REST_MS_PER_PAGE = 10_000;
const PAGES_PER_STEP = 4;
const MAX_PAGES = 100;
export const MAX_ROWS = 200;
const MAX_DONE = 20;
const MAX_MALFORMED = 5;

const isDone = (key: OnceKey): boolean => key.state === 'done' && !needsOperator(key);
/** A revoked lease stays in its record until the next caller comes, but its holder stops within a lease. */
const hasRunOut = ({ state, renewedAt, leaseMs }: HeldLease): boolean =>
  state === 'revoked' && Date.now() - renewedAt >= leaseMs;
const byUrgency = (a: HeldLease, b: HeldLease): number =>
  Number(b.state === 'silent') - Number(a.state === 'silent') || b.heldMs - a.heldMs;
const byNeed = (a: OnceKey, b: OnceKey): number =>
  Number(needsOperator(b)) - Number(needsOperator(a)) || a.changedAt - b.changedAt;

function rowIn(item: Item, onMalformed: (error: TenureError) => void): HeldLease | OnceKey | undefined {
  const row = lockOrKeyIn(item, onMalformed);
  return row === undefined || 'part' in row ? row : keyRowOf(row, { beat: Number(item.beat?.N), waiter: item.waiter });
}

export class LockScan {
  pages = 0;
  #from: Item | undefined;
  #held: HeldLease[] = [];
  #open: OnceKey[] = [];
  #done: OnceKey[] = [];
  #mayOmitDone = false;
  readonly #malformed: string[] = [];
  readonly #omitted = { held: 0, keys: 0, unresolved: 0, malformed: 0 };
  readonly #tally: ScanTally = { items: 0, readUnits: 0 };

  constructor(
    private readonly table: Table,
    private readonly startedAt: number,
  ) {}

  get state(): LockList['scan'] {
    if (this.pages > 0 && this.#from === undefined) return 'complete';
    return this.pages < MAX_PAGES ? 'scanning' : 'atLimit';
  }

  get list(): LockList {
    return {
      held: this.#held,
      keys: [...this.#open, ...this.#done],
      malformed: this.#malformed,
      at: this.startedAt,
      scan: this.state,
      items: this.#tally.items,
      omitted: this.#omitted,
      mayOmitDone: this.#mayOmitDone,
    };
  }

  /** After a failure, the next call goes on from the same page. */
  async advance(): Promise<void> {
    const { client, tableName } = this.table;
    const onMalformed = ({ message }: TenureError): void => {
      if (this.#malformed.length < MAX_MALFORMED) this.#malformed.push(message);
      else this.#omitted.malformed += 1;
    };
    for (let n = 0; n < PAGES_PER_STEP && this.state === 'scanning'; n += 1) {
      // Most items are done keys, which are no longer downloaded once there are enough to show.
      const page = await scanPage(client, tableName, locksAndKeys(!this.#mayOmitDone), this.#from, this.#tally);
      this.#add((page.Items ?? []).flatMap((item) => rowIn(item, onMalformed) ?? []));
      this.#from = page.LastEvaluatedKey;
      this.pages += 1;
    }
  }

  /** Updates the listed rows of one name and key, which has been read since. The scan may not have come to others yet. */
  correct(lock: LockId, { held, keys }: LockRows): void {
    const isOther = ({ name, key }: LockId): boolean => name !== lock.name || key !== lock.key;
    const isListed = ![...this.#held, ...this.#open, ...this.#done].every(isOther);
    if (!isListed && (this.state === 'scanning' || this.#omitted.held + this.#omitted.keys > 0)) return;
    this.#held = this.#held.filter(isOther);
    this.#open = this.#open.filter(isOther);
    this.#done = this.#done.filter(isOther);
    this.#add([...held, ...keys]);
  }

  #add(rows: readonly (HeldLease | OnceKey)[]): void {
    const keys = rows.filter((row): row is OnceKey => !('part' in row));
    const held = rows.filter((row) => 'part' in row).filter((lease) => !hasRunOut(lease));
    this.#held = [...this.#held, ...held].sort(byUrgency);
    this.#open = [...this.#open, ...keys.filter((key) => !isDone(key))].sort(byNeed);
    this.#done = [...this.#done, ...keys.filter(isDone)].sort((a, b) => b.changedAt - a.changedAt);
    this.#omitted.held += this.#held.splice(MAX_ROWS).length;
    const omitted = this.#open.splice(MAX_ROWS);
    this.#omitted.keys += omitted.length;
    this.#omitted.unresolved += omitted.filter(needsOperator).length;
    if (this.#done.splice(MAX_DONE).length > 0) this.#mayOmitDone = true;
  }
}
