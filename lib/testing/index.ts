/**
 * `tenure/testing`: in-memory elections, locks and shards on a virtual clock, for unit tests of your own code.
 * @module
 */

export { TestCandidate, type TestLockOptions } from './candidate.js';
export type { TestOwnOptions } from './lanes.js';
export { type TestOptions, TestWorld, type TestWorldOptions } from './world.js';
