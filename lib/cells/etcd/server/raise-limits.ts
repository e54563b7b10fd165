/** Raises the cell's limits on requests to those with which a gateway was started. */
import { advisedForCell } from '../../../base/advised-command.js';
import { type Clock, every } from '../../../base/clock.js';
import { TenureError } from '../../../base/errors.js';
import { LIMITS_SINCE, type RequestLimits } from '../machine/request-limits.js';
import type { EtcdCell } from './context.js';

/** A write that is cut off has no outcome, and so is sent again. */
const RETRY_MS = 1_000;

export const needsUpgrade = (version: number): TenureError =>
  new TenureError(
    'BadOption',
    `The limits can be changed from version ${LIMITS_SINCE} of a cell, but this one is at version ${version}. ` +
      `Update all its gateways, and then run ${advisedForCell('upgrade')}.`,
  );

/** @throws TenureError `BadOption` if the cell's version has fixed limits */
export async function raiseLimits(cell: EtcdCell, clock: Clock, wanted: RequestLimits): Promise<void> {
  const { maxTxnOps, maxRequestBytes } = wanted;
  const { limits } = cell.state;
  if (maxTxnOps <= limits.maxTxnOps && maxRequestBytes <= limits.maxRequestBytes) return;
  if (cell.version < LIMITS_SINCE) throw needsUpgrade(cell.version);
  await new Promise<void>((resolve) => {
    const send = () => {
      if (!cell.isServing) return;
      cell.write(0, { do: 'limits', maxTxnOps, maxRequestBytes, onlyRaises: true }, ({ ok }) => {
        if (!ok) return;
        stop();
        resolve();
      });
    };
    const stop = every(clock, RETRY_MS, send);
    send();
  });
}
