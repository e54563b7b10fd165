/** The building blocks of the directed scenarios of shards. */
import { inspect, isDeepStrictEqual } from 'node:util';
import type { TenureError } from '../../../../../lib/base/errors.js';
import { must } from '../cluster/directed.js';
import { LEASE_MS } from '../cluster/table.js';
import { type Call, type Owner, type OwnerOptions, ShardSimulation, type Work } from './simulation.js';

export const POLL_MS = LEASE_MS / 10;
export const RENEW_MS = 0.3 * LEASE_MS;
/** A few requests take no longer. */
export const REQUESTS_MS = 300;
/** A request that fails at once, without an effect. */
export const FAILS = { answers: false, breaksAfterMs: 5 };

interface PoolOptions extends OwnerOptions {
  readonly lanes?: number;
  readonly drainMs?: number;
}

/** A pool whose only owner, `a`, has been called on each lane. */
export async function shards(
  work: Work,
  { lanes = 1, drainMs, ...options }: PoolOptions = {},
): Promise<[ShardSimulation, Owner]> {
  const sim = Object.assign(new ShardSimulation(1), { lanes, drainMs });
  const owner = sim.addOwner('a', work, options);
  await sim.until('the work starts', () => sim.calls.length >= lanes);
  return [sim, owner];
}

export const untilAborted: Work = ({ sleep, lane }) => sleep(1e9, lane.signal);

export const fails: Work = () => {
  throw new Error('The partner is down');
};

/** Work that differs for the first calls on each lane, and afterwards waits for its signal. */
export const inTurn =
  (...works: Work[]): Work =>
  (call) =>
    (works[call.nth] ?? untilAborted)(call);

/** Waits for the nth call of any lane, from 0. */
export async function callOf(sim: ShardSimulation, nth: number, what: string, limitMs = LEASE_MS): Promise<Call> {
  await sim.until(what, () => sim.calls.length > nth, limitMs);
  return sim.calls[nth]!;
}

export function same(what: string, actual: unknown, expected: unknown): void {
  must(`${what}, but got ${inspect(actual)} instead of ${inspect(expected)}`, isDeepStrictEqual(actual, expected));
}

export const codesOf = ({ errors }: ShardSimulation): string[] => errors.map(({ code }) => code);

/** Resolves with the error of a call, or with undefined if it succeeds. */
export const failureOf = (sim: ShardSimulation, call: () => unknown): Promise<TenureError | undefined> =>
  sim.answer((async () => void (await call()))().catch((error) => error));

/** Collects the messages of the process warnings, instead of printing them. */
export async function warningsOf(run: () => Promise<unknown>): Promise<string[]> {
  const { emitWarning } = process;
  const warnings: string[] = [];
  process.emitWarning = (message: string | Error) => void warnings.push(`${message}`);
  try {
    await run();
  } finally {
    process.emitWarning = emitWarning;
  }
  return warnings;
}
