/** Where a lease is kept (section 2). An office and a member of a cluster are leases alike: only their place differs. */
import { show } from '../base/errors.js';

/** The items of one lease. */
export interface Place {
  /** What messages call it: `election "billing"`. */
  readonly title: string;
  readonly pk: string;
  readonly sk: string;
  /** The sort key of its fence. Without one, the lease has no fence: nothing that it protects carries a term. */
  readonly fenceSk?: string | undefined;
}

/** The partition key of an election's items. */
export const partitionKey = (election: string): string => `election#${election}`;

/** The record of an election, and the fence beside it. */
export const electionPlace = (election: string): Place => ({
  title: `election ${show(election)}`,
  pk: partitionKey(election),
  sk: 'leader',
  fenceSk: 'fence',
});

/** The partition key of a cluster's items. */
export const clusterKey = (cluster: string): string => `cluster#${cluster}`;

/** What the sort keys of all members begin with. */
export const MEMBER_PREFIX = 'member#';

/** The record of one registration. An incarnation is never used again, so no term of it is ever followed by another. */
export const memberPlace = (cluster: string, id: string, incarnation: string): Place => ({
  title: `member ${show(id)} of cluster ${show(cluster)}`,
  pk: clusterKey(cluster),
  sk: `${MEMBER_PREFIX}${id}#${incarnation}`,
});
