/** The operator command that reads or sets the size limit of the tree. */
import { TenureError } from '../base/errors.js';
import { type MaintenanceOptions, withCell } from '../gateway/maintenance.js';
import { zookeeper } from './machine/machine.js';

/**
 * Sets the quota if `bytes` is given, and returns it with the current usage.
 * @throws TenureError `BadOption` for a cell of version 1
 */
export function quota(options: MaintenanceOptions, bytes?: number): Promise<{ usedBytes: number; quotaBytes: number }> {
  return withCell(zookeeper, options, async ({ replicated, state }, submit) => {
    if (replicated.version < 2)
      throw new TenureError('BadOption', 'A cell of version 1 has no quota. Run `tenure cell upgrade` first.');
    if (bytes !== undefined) await submit({ do: 'run', session: 0, command: { do: 'quota', bytes } });
    return { usedBytes: state.weight, quotaBytes: state.quota };
  });
}
