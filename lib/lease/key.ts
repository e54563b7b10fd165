/** The keys of leases. Leaders and cluster members hold the same kind of lease, under different keys. */
import { show } from '../base/errors.js';

/** The keys of one lease's items. */
export interface LeaseKeys {
  /** The lease's name in messages: `election "billing"`. */
  readonly title: string;
  readonly pk: string;
  readonly sk: string;
  /** The sort key of the fence. Undefined for a lease that fences no writes. */
  readonly fenceSk?: string | undefined;
  /** The attribute in which `fence.stamp()` stores the term. Default `fence:<election>`. */
  readonly stamp?: string | undefined;
  /** Whether the value stays in the record when the lease ends. */
  readonly keepsValue?: boolean | undefined;
}

/** The partition key of an election's items. */
export const partitionKey = (election: string): string => `election#${election}`;

/** The keys of an election's record and fence. */
export const electionKeys = (election: string): LeaseKeys => ({
  title: `election ${show(election)}`,
  pk: partitionKey(election),
  sk: 'leader',
  fenceSk: 'fence',
});

/** The partition key of a cluster's items. */
export const clusterKey = (cluster: string): string => `cluster#${cluster}`;

/** The sort key prefix of member records. */
export const MEMBER_PREFIX = 'member#';

/** The key of one registration. Incarnations are never reused, so the record only ever has one term. */
export const memberKeys = (cluster: string, id: string, incarnation: string): LeaseKeys => ({
  title: `member ${show(id)} of cluster ${show(cluster)}`,
  pk: clusterKey(cluster),
  sk: `${MEMBER_PREFIX}${id}#${incarnation}`,
  keepsValue: true, // the registrar may not have logged the member yet
});
