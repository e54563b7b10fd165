/**
 * `tenure/testing`: in-memory elections on a virtual clock, for unit tests of your own code.
 * @module
 */

export { TestCandidate } from './candidate.js';
export { type TestOptions, TestWorld, type TestWorldOptions } from './world.js';
