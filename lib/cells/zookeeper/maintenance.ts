/** The operator commands on a ZooKeeper cell. */
import { advisedForCell } from '../../base/advised-command.js';
import { TenureError } from '../../base/errors.js';
import { type MaintenanceOptions, type QuotaUsage, restoreCell, withCell } from '../gateway/maintenance.js';
import { type ZooKeeperTypes, zookeeper } from './machine/machine.js';

/**
 * Sets the quota if `bytes` is given, and returns it with the current usage.
 * @throws TenureError `BadOption` for a cell of version 1
 */
export function quota(options: MaintenanceOptions, bytes?: number): Promise<QuotaUsage> {
  return withCell<ZooKeeperTypes, QuotaUsage>(zookeeper, options, async ({ replicated, state }, submit) => {
    if (replicated.version < 2)
      throw new TenureError('BadOption', `A cell of version 1 has no quota. Run ${advisedForCell('upgrade')} first.`);
    if (bytes !== undefined) await submit({ do: 'run', session: 0, command: { do: 'quota', bytes } });
    return { usedBytes: state.weight, quotaBytes: state.quota };
  });
}

/** Ends all sessions, and advances zxids, session ids and sequence numbers by `skip`. */
export async function restore(options: MaintenanceOptions, skip: number): Promise<{ zxid: number }> {
  return { zxid: (await restoreCell(zookeeper, options, skip)).index };
}
