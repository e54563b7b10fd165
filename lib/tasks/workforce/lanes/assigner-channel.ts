/** How a pool's workers reach its assigner. */
import type { Channel } from '../../cluster/channel.js';
import type { Membership } from '../../cluster/membership.js';
import type { PoolContext } from '../pool/context.js';

/** The name of the election whose leader assigns a pool's lanes. Every worker is a candidate. */
export const assignerElectionOf = (cluster: string, pool: string): string => `work.${cluster}.${pool}`;

export const assignerChannelOf = ({ cluster, pool }: PoolContext, member: Membership): Channel =>
  member.channels.of(assignerElectionOf(cluster.name, pool));
