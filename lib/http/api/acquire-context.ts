/** The candidate that the server plays for one client's request to acquire a lease. */

import { type Random, systemRandom } from '../../base/random.js';
import { checkId } from '../../candidate/candidate-id.js';
import { type Context, candidateContext } from '../../candidate/context.js';
import { contextOf } from '../../election/context.js';
import { resolveTimings } from '../../lease/timing.js';
import { copyValue } from '../../lease/value.js';
import type { RequestOf } from './routes.js';
import type { ApiTable, ServedLease } from './table.js';

/**
 * Every write uses the client's owner token. The candidate has no priority, because a challenge would need its own token.
 * @throws TenureError `BadOption` or `RecordTooLarge`
 */
export function contextOfRequest(table: ApiTable, lease: ServedLease, request: RequestOf<'Acquire'>): Context {
  const { tableName, client, clock, drift } = table;
  const { route, election, place, store, termFloor } = lease;
  const { id, attempt, leaseMs, renewMs, value } = request;
  const random: Random = { unit: systemRandom.unit, id: () => attempt };
  if (route === 'election') {
    return contextOf({ name: election, tableName, client, drift, id, leaseMs, renewMs, value }, { random, termFloor });
  }
  return candidateContext({
    election,
    tableName,
    place,
    store,
    clock,
    random,
    timings: resolveTimings({ leaseMs, renewMs, drift }),
    id: checkId('id', id),
    value: copyValue(value),
    ...(termFloor && { termFloor }),
  });
}
