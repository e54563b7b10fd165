/** The timings of a run. They are as short as the machine allows, so that many leases fit into a minute. */
import { resolveTimings, type Timings } from '../../../lib/lease/timing.js';

export const MIN_LEASE_MS = 1_800;
/** For containers and commands, where only a dead process should lose its lease. */
export const STEADY_LEASE_MS = 10_000;
const MAX_LEASE_MS = 6_000;
const STEP_MS = 200;
/** An election's load: the leader's heartbeats, two standbys' reads, and its journal. */
const REQUESTS_A_LEASE = 11;
const REQUESTS_A_SECOND = 1.5;
/**
 * The share of the engine's measured throughput to use. The processes need CPU too, and sign a request for their
 * guardians with each heartbeat.
 */
const LOAD = 0.16;

/** Heartbeats are less frequent and timeouts longer than the defaults, because all processes share a core or two. */
export function timingsOf(leaseMs: number): Timings {
  const part = (of: number) => Math.floor(leaseMs * of);
  const parts = { renewMs: part(0.28), requestTimeoutMs: part(0.22), stepDownMs: part(0.11) };
  return resolveTimings({ leaseMs, ...parts });
}

const MAX_ELECTIONS = 32;
const MIN_ELECTIONS = 4;

/** How many elections this machine can sustain with the longest lease. */
export function electionsFor(answersPerSecond: number): number {
  const each = REQUESTS_A_LEASE / (MAX_LEASE_MS / 1000) + REQUESTS_A_SECOND;
  return Math.min(MAX_ELECTIONS, Math.max(MIN_ELECTIONS, Math.floor((answersPerSecond * LOAD) / each)));
}

/** The shortest lease that this machine can sustain, given the engine's current throughput. */
export function leaseFor(elections: number, answersPerSecond: number): number {
  const forHeartbeats = answersPerSecond * LOAD - elections * REQUESTS_A_SECOND;
  const seconds = forHeartbeats > 0 ? (elections * REQUESTS_A_LEASE) / forHeartbeats : Number.POSITIVE_INFINITY;
  const leaseMs = Math.ceil((seconds * 1000) / STEP_MS) * STEP_MS;
  return Math.min(MAX_LEASE_MS, Math.max(MIN_LEASE_MS, leaseMs));
}
