/**
 * Operator commands on a cell. Each joins the cell briefly, as a gateway without clients.
 *
 * `tenure cell restore` joins the cell, and refuses if another member writes before it has evicted them all. It then
 * appends one `restore` entry, which ends all sessions and advances the index and the machine's own counters.
 */

import { realClock, sleep } from '../../base/clock.js';
import { show, TenureError } from '../../base/errors.js';
import { acquireClient } from '../../dynamo/client.js';
import { DEFAULT_TIMEOUT_MS } from '../../dynamo/send.js';
import type { Machine, MachineTypes } from '../cell/machine.js';
import { type CellOptions, type CellTable, type OpenCell, observeCell, openCell } from '../cell/options.js';
import { untilNoticed } from '../cell/peers/polling.js';
import { isDamage } from '../cell/recovery/recovery.js';
import { warnOfSkip } from '../cell/recovery/seed.js';
import type { Entry } from '../cell/state/batch.js';
import { type CellPlace, findHead, titleOf } from '../cell/storage/dynamodb.js';
import { checkedHead, identityOf, writeIdentity } from '../cell/storage/identity.js';

export interface MaintenanceOptions extends CellOptions, CellTable {
  /** Receives errors of requests that are retried. */
  readonly report: (error: TenureError) => void;
}

export interface QuotaUsage {
  readonly usedBytes: number;
  readonly quotaBytes: number;
}

const WATCH_EVERY_MS = 100;

type AnyMachine = Machine;
type Submit<Command> = <T>(entry: Entry<Command>) => Promise<T>;

/** Checks for a cell without creating it, as opening would. */
export async function cellExists(place: CellPlace): Promise<boolean> {
  return findHead(place).then(
    (head) => head !== undefined,
    (error) => isDamage(error) || Promise.reject(error),
  );
}

/**
 * Upgrades the cell to the highest version that the machine supports.
 * @throws TenureError `BadOption` while an older gateway is a member
 */
export function upgrade(machine: AnyMachine, options: MaintenanceOptions): Promise<{ version: number }> {
  return withCell(machine, options, async ({ replicated }, submit) => {
    const { version } = machine;
    if (replicated.version < version && replicated.gatewaysBelow(version).length === 0)
      await submit({ do: 'upgrade', version });
    if (replicated.version === version) return { version };
    const older = replicated.gatewaysBelow(version).map(({ pokedAt }) => pokedAt ?? 'one without an address');
    throw new TenureError(
      'BadOption',
      `Some gateways do not know version ${version}: ${older.join(', ')}. Update them first.`,
    );
  });
}

/**
 * Prepares a cell that was restored from a backup: ends all sessions, advances all counters by `skip`, and lets
 * gateways serve it from this table.
 * @throws TenureError `BadOption` while a gateway serves the cell, or if a sequence number would overflow
 */
export async function restoreCell<M extends MachineTypes>(
  machine: Machine<M>,
  options: MaintenanceOptions,
  skip: number,
): Promise<{ index: number; state: M['state'] }> {
  const restore: Parameters<typeof withCell<M, { index: number; state: M['state'] }>>[2] = async (cell, submit) => {
    await untilAlone(cell, options);
    warnOfSkip(machine.maxSkip?.(cell.state), skip, (message) => options.report(new TenureError('BadOption', message)));
    if (await submit({ do: 'restore', skip })) return { index: cell.index, state: cell.state };
    throw new TenureError(
      'BadOption',
      `Sequence numbers end at 2147483647, so they cannot skip ${skip}. Nothing was changed. Choose a smaller --skip.`,
    );
  };
  const restored = await withCell(machine, options, restore, true);
  const { name, tableName, client } = options;
  const handle = acquireClient({ tableName, requestTimeoutMs: DEFAULT_TIMEOUT_MS, client });
  try {
    const place = { client: handle.client, tableName, name };
    await writeIdentity(place, await identityOf(place, (await checkedHead(place)).head!));
  } finally {
    handle.release();
  }
  return restored;
}

/**
 * Waits until this member has evicted all others, which takes a lease. A backup lists the gateways of its time, and only a
 * write tells a running one from those.
 * @throws TenureError `BadOption` if one writes
 */
async function untilAlone<M extends MachineTypes>(
  cell: OpenCell<M>['cell'],
  options: MaintenanceOptions,
): Promise<void> {
  const own = new Set<number>(); // it rejoins under another id if it is evicted
  const others = () => {
    own.add(cell.gateway);
    return [...cell.replicated.gateways].filter(([id]) => !own.has(id));
  };
  const before = new Map(others().map(([id, { accepted }]) => [id, accepted]));
  while (others().length > 0) {
    await sleep(realClock, WATCH_EVERY_MS);
    const running = others().filter(([id, { accepted }]) => accepted !== before.get(id));
    if (running.length === 0) continue;
    const addresses = running.flatMap(([, { pokedAt }]) => pokedAt ?? []).join(', ');
    throw new TenureError(
      'BadOption',
      `A gateway${addresses && ` (${addresses})`} is serving ${titleOf(options.name)} in table ${show(options.tableName)}, and a ` +
        'restore would give away locks that its clients hold. Nothing was changed. A cell that is served needs no restore: ' +
        'check --table. To restore this one all the same, stop its gateways, and wait for the longest session timeout or TTL.',
    );
  }
}

/** Joins an existing cell for the duration of `work`. */
export async function withCell<M extends MachineTypes, T>(
  machine: Machine<M>,
  options: MaintenanceOptions,
  work: (cell: OpenCell<M>['cell'], submit: Submit<M['command']>) => Promise<T>,
  isRestoring = false,
): Promise<T> {
  const { name, tableName, report } = options;
  const existing = await observeCell(options, machine); // opening would create a cell under a mistyped name
  if (!existing) throw new TenureError('BadOption', `There is no ${titleOf(name)} in table ${show(tableName)}.`);
  existing.close();
  let onLost = () => {};
  const listener = { events: () => {}, sessionLost: () => {}, hangUp: () => onLost() };
  const { cell, close } = await openCell(options, { machine, listener, report, isRestoring });
  if (!isRestoring) await untilNoticed(cell, realClock);
  const submit: Submit<M['command']> = (entry) =>
    new Promise((resolve, reject) => {
      const message = 'The command was cut off from the cell, and may have taken effect. Run it again.';
      onLost = () => reject(new TenureError('RequestFailed', message));
      cell.submit<never>(entry, (outcome) => (outcome.ok ? resolve(outcome.value) : onLost()));
    });
  return work(cell, submit).finally(close);
}
