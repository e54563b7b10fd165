/** A cluster's options from environment variables: the other end of what the constructs' `connect()` sets. */
import { variablesOf } from '../election/environment.js';
import type { ClusterOptions } from './context.js';

/**
 * Reads a cluster's options from the environment variables that the constructs' `connect()` sets.
 * @throws TenureError `BadOption`, naming the variable
 */
export function clusterFromEnvironment(env: Readonly<Record<string, string | undefined>>): ClusterOptions {
  const { number, required } = variablesOf(env);
  return {
    name: required('cluster'),
    tableName: required('table'),
    leaseMs: number('clusterLeaseMs'),
    renewMs: number('clusterRenewMs'),
    drift: number('drift'),
  };
}
