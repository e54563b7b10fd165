/**
 * The entry `tenure/http`: the lease API over HTTP, for programs in any language.
 * @module
 */
export { type Agent, type AgentOptions, startAgent } from './agent/agent.js';
export { type LeaseApi, leaseApi } from './api/app.js';
export type { LeaseApiOptions } from './api/table.js';
