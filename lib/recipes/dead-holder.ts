/**
 * Tells a waiter that it is behind a dead holder with a long lease. Each process must watch the whole lease itself, so
 * one that is restarted sooner never gets the lock.
 */
import { advisedFlags } from '../base/advised-command.js';
import { formatDuration } from '../base/durations.js';
import { show, TenureError } from '../base/errors.js';
import { escapeInvisible, isPlain } from '../base/plain-text.js';
import { commandWith } from '../base/shell.js';
import { emitWarning } from '../base/warnings.js';
import type { LeaseKeys } from '../lease/key.js';
import type { LeaseRecord } from '../lease/record.js';
import { waitMs } from '../lease/timing.js';
import type { RecipeContext } from './context.js';
import { holderOf } from './holders.js';
import { type Sighting, sightingsOf } from './sightings.js';

/** A lease of up to a minute runs out before an operator could act. */
const MAX_ORDINARY_LEASE_MS = 60_000;

/** One of a lock's leases, as just read. */
export interface SeenLease extends Sighting {
  readonly permit: { readonly place: LeaseKeys; readonly part: string };
}

/** Reports each term once in a process. The report compares two clocks, and so decides nothing. */
export function reportDeadHolder(context: RecipeContext, { permit, record, since, hasExpired }: SeenLease): void {
  if (record === undefined || hasExpired || record.leaseMs <= MAX_ORDINARY_LEASE_MS) return;
  const { clock, tableTime, timings, onError, outageSubject, name, key } = context;
  const watchedMs = clock.now().mono - since.mono;
  const silentMs = Math.max(watchedMs, tableTime() - record.renewedAt);
  // A live holder may miss one heartbeat. A paused lock has no holder, and never expires.
  const isStuck = record.holder === undefined ? record.reason === 'revoked' : silentMs > 2 * record.renewMs;
  if (!isStuck || !sightingsOf(clock).isFirstReport(permit.place, record.attempt)) return;
  const holder = holderOf(record);
  const leftMs = Math.ceil(waitMs(record.leaseMs, timings.drift) - watchedMs);
  const state = holder.revoked ? 'was revoked' : `looks dead: its last heartbeat was ${formatDuration(silentMs)} ago`;
  void revokeCommand(context, permit.part, record).then((command) => {
    const message =
      `The holder ${show(holder.id)} of the lock ${show(name)} ${state}. This process must watch its lease for ` +
      `another ${formatDuration(leftMs)}, and a restart begins that wait again. If the holder can never run again, ` +
      `free the lock now with: ${command}`;
    const details = { name, ...(key !== undefined && { key }), holders: [holder] };
    const error = new TenureError('Busy', message, { details });
    if (outageSubject?.() === undefined) onError(error);
    else emitWarning(error);
  });
}

/** It has no `--yes`, so that the operator confirms that the holder is dead. */
async function revokeCommand(context: RecipeContext, part: string, { term }: LeaseRecord): Promise<string> {
  const { name, key, tableName } = context;
  const region = await Promise.try(() => context.region?.()).catch(() => undefined);
  const isJson = key !== undefined && !isPlain(key);
  const args = key === undefined ? [name] : [name, isJson ? escapeInvisible(JSON.stringify(key)) : key];
  const flags =
    `${isJson ? ' --json-key' : ''} --token ${term} --part ${part} --dead` +
    advisedFlags({ table: tableName, region: typeof region === 'string' ? region : undefined });
  return commandWith('lock revoke', args, flags);
}
