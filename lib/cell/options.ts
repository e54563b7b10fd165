/** Opening a cell: on a table, where any number of gateways share it, or in memory, for as long as the process runs. */

import { type Clock, realClock } from '../base/clock.js';
import { isTenureError, show, TenureError } from '../base/errors.js';
import { wholeMs } from '../base/option-checks.js';
import { type Chance, realChance } from '../base/random.js';
import { retry } from '../base/retry.js';
import { type AnyDynamoDBClient, lendClient } from '../dynamo/client.js';
import { isTableName } from '../dynamo/table-name.js';
import { MemoryLogStore } from '../log/memory.js';
import { Cell } from './cell.js';
import type { CellContext, CellEffects, CellTimings, Pokes } from './context.js';
import { effectsOf, findHead, headOf, titleOf } from './dynamodb.js';
import type { Machine } from './machine.js';
import { CellObserver } from './observer.js';
import type { Ran } from './replicated-state.js';
import { MemorySnapshots } from './snapshot/store.js';
import { inThread } from './snapshot/thread.js';
import type { CellListener } from './types.js';

/** How many slots the log of a new cell has. */
const RING = 65_536;

export const DEFAULT_LEASE_MS = 3_000;

/** What the gateways of a cell must agree on, and how often this one looks. */
export interface CellOptions {
  /** The name of the cell: 1 to 64 letters, digits, `.`, `_`, `-`. */
  readonly name: string;
  /**
   * How long a gateway that is silent is believed, in ms: 500 to 60 000. Default 3 000. No session's time-out is shorter. **The same for
   * all gateways.**
   */
  readonly leaseMs?: number | undefined;
  /** How often a gateway looks for what others have written, in ms: 5 to 60 000. Default 250. A gateway that is poked looks at once. */
  readonly pollMs?: number | undefined;
}

/** Where a cell is kept: a table with the key `pk` and `sk`, both text. */
export interface CellTable {
  readonly tableName: string;
  /** Your `DynamoDBClient`. Default: one by the SDK's configuration. */
  readonly client?: AnyDynamoDBClient | undefined;
}

/** What is done with a cell. */
export interface CellUse<State, Command, Result, Event> {
  readonly machine: Machine<State, Command, Result, Event>;
  readonly listener: CellListener<Event>;
  /** Something went wrong; the cell goes on by itself. */
  readonly report: (error: TenureError) => void;
  /** Default: the others see what this gateway writes when they look next. */
  readonly pokes?: Pokes | undefined;
  /** On a table: the program of a thread that makes a snapshot with this machine. Default: the serving thread makes them, in steps. */
  readonly snapshotProgram?: string | undefined;
}

/** A cell that is open here. */
export interface OpenCell<State, Command, Result, Event> {
  readonly cell: Cell<State, Command, Result, Event>;
  close(): Promise<void>;
}

/**
 * Opens the cell of a table, and makes it if there is none of that name.
 * @throws TenureError `BadOption`; a permanent failure, such as `TableMissing`; `MalformedRecord` for what this version does not know
 */
export async function openCell<S, C, R, E>(
  options: CellOptions & CellTable,
  use: CellUse<S, C, R, E>,
): Promise<OpenCell<S, C, R, E>> {
  const { name, timings } = checked(options);
  const lent = lentFor(options, timings);
  try {
    const place = { client: lent.client, tableName: options.tableName, name };
    const first = { machine: use.machine.name, incarnation: realChance.attempt(), ring: RING };
    const head = await onceReached(() => headOf(place, first), timings.leaseMs, use.report);
    const effects = effectsOf(place, head, use.machine);
    const { snapshotProgram } = use;
    const snapshotThread =
      snapshotProgram === undefined ? undefined : inThread(snapshotProgram, place, head, use.report);
    const cell = await Cell.open({ ...contextOf(name, timings, effects, use), snapshotThread }, use.listener);
    const close = async () => {
      await cell.close();
      lent.release();
    };
    return { cell, close };
  } catch (error) {
    lent.release();
    throw error;
  }
}

/** A table that does not answer for a moment ends nothing that is about to start. */
async function onceReached<T>(
  request: () => Promise<T>,
  leaseMs: number,
  report: (error: TenureError) => void,
): Promise<T> {
  const result = await retry({ clock: realClock, chance: realChance }, request, {
    maxDelayMs: leaseMs / 3,
    shouldRetry(error) {
      if (!isTenureError(error, 'RequestFailed')) throw error;
      report(error);
      return true;
    },
  });
  return result as T;
}

/** A cell of a table that is only looked at. */
export interface ObservedCell<State, Command, Result, Event> {
  readonly observer: CellObserver<State, Command, Result, Event>;
  close(): void;
}

/**
 * Follows the cell of a table without taking part in it: it needs the right to read, and no more.
 * @param ran called for each entry of the log that is read
 * @returns undefined if there is no cell of that name yet
 * @throws TenureError as {@link openCell}
 */
export async function observeCell<S, C, R, E>(
  options: CellOptions & CellTable,
  machine: Machine<S, C, R, E>,
  ran?: (ran: Ran<C, E>) => void,
): Promise<ObservedCell<S, C, R, E> | undefined> {
  const { name, timings } = checked(options);
  const lent = lentFor(options, timings);
  const close = () => lent.release();
  try {
    const place = { client: lent.client, tableName: options.tableName, name };
    const head = await findHead(place);
    if (head !== undefined) {
      const context = contextOf(name, timings, effectsOf(place, head, machine), { machine, report: () => {} });
      return { observer: new CellObserver(context, ran), close };
    }
  } catch (error) {
    close();
    throw error;
  }
  close();
  return undefined;
}

/** Where a cell is kept in memory: gateways that are given the same one share it. */
export function cellInMemory(
  { clock, chance }: { clock: Clock; chance: Chance } = { clock: realClock, chance: realChance },
): CellEffects {
  // It has room for ever: what a snapshot covers is dropped.
  const log = new MemoryLogStore(Number.MAX_SAFE_INTEGER);
  return { log, snapshots: new MemorySnapshots((slot) => log.dropUntil(slot)), clock, chance };
}

/** Opens a cell in memory. */
export async function openCellInMemory<S, C, R, E>(
  options: CellOptions,
  effects: CellEffects,
  use: CellUse<S, C, R, E>,
): Promise<OpenCell<S, C, R, E>> {
  const { name, timings } = checked(options);
  const cell = await Cell.open(contextOf(name, timings, effects, use), use.listener);
  return { cell, close: () => cell.close() };
}

function lentFor({ tableName, client }: CellTable, { leaseMs }: CellTimings) {
  if (typeof tableName !== 'string' || !isTableName(tableName)) {
    throw bad('tableName', 'the name of a DynamoDB table', tableName);
  }
  // Of one request, half of it: a lease must survive one that is never answered.
  return lendClient({ tableName, requestTimeoutMs: Math.floor(leaseMs / 2), client });
}

function contextOf<S, C, R, E>(
  name: string,
  timings: CellContext<S, C, R, E>['timings'],
  effects: CellEffects,
  { machine, report, pokes }: Omit<CellUse<S, C, R, E>, 'listener'>,
): CellContext<S, C, R, E> {
  return { ...effects, title: titleOf(name), machine, timings, report, pokes };
}

function checked({ name, leaseMs = DEFAULT_LEASE_MS, pollMs = 250 }: CellOptions) {
  if (typeof name !== 'string' || !/^[A-Za-z0-9._-]{1,64}$/.test(name)) {
    throw bad('name', '1 to 64 letters, digits, `.`, `_` or `-`', name);
  }
  wholeMs('leaseMs', leaseMs, 500, 60_000);
  wholeMs('pollMs', pollMs, 5, 60_000);
  return { name, timings: { leaseMs, drift: 0.01, pollMs } };
}

const bad = (option: string, expected: string, found: unknown) =>
  new TenureError('BadOption', `\`${option}\` of a cell must be ${expected}, but is ${show(found)}.`);
