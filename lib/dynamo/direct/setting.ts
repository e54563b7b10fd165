/** The setting that turns direct requests off. */
import { badOption } from '../../base/option-checks.js';

export const DIRECT_REQUESTS = 'TENURE_DIRECT_REQUESTS';

/** @throws TenureError `BadOption` */
export function areDirectRequestsOn(): boolean {
  const value = process.env[DIRECT_REQUESTS] || 'true';
  if (value !== 'true' && value !== 'false') throw badOption(DIRECT_REQUESTS, '`true` or `false`', value);
  return value === 'true';
}
