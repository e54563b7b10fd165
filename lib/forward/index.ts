/**
 * `tenure/forward`: any server takes a request, and the leader executes it, at most once.
 * @module
 */

export { ownAddress } from './address.js';
export { type Forwarder, forwardToLeader } from './forwarder.js';
export type { ForwardOptions } from './options.js';
export type { LeaderContext } from './served-term.js';
