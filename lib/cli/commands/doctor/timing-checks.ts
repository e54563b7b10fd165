/** The latency of requests against the lease, and this host's clock against DynamoDB's. */
import { formatDuration } from '../../../base/durations.js';
import { present } from '../../../dynamo/expression.js';
import { type Check, countOf, failed, isDenied, passed, type Result, unchecked, warning } from './findings.js';
import type { Scratch } from './scratch.js';

/** Requests are sent one at a time, until there are enough or the time is up. */
const SAMPLES = 100;
const SAMPLING_MS = 10_000;
/** Shares of the lease. With the default timings, a request times out after the first. */
const TOO_SLOW = 0.15;
const SLOW = 0.05;
/** AWS may reject a signature that is older than five minutes. */
const MAX_OFFSET_MS = 300_000;
const NOTABLE_OFFSET_MS = 2_000;

export function timingChecks(scratch: Scratch, leaseMs: number, clockOffsetsMs: readonly number[]): Check[] {
  return [
    { id: 'timing.latency', table: scratch.tableName, run: () => latency(scratch, leaseMs) },
    { id: 'timing.clock', table: scratch.tableName, run: async () => clock(clockOffsetsMs) },
  ];
}

/** By the nearest rank. */
const percentile = (values: readonly number[], share: number): number =>
  values.toSorted((a, b) => a - b)[Math.ceil(share * values.length) - 1]!;

async function latency(scratch: Scratch, leaseMs: number): Promise<Result> {
  const key = await scratch.key('latency').catch((error) => (isDenied(error) ? undefined : Promise.reject(error)));
  const send = (beat: number) =>
    key === undefined
      ? scratch.read(scratch.readableKey)
      : scratch.update(key, beat > 0 ? [present('pk')] : [], { beat });
  await send(0);
  const samplesMs: number[] = [];
  for (
    const startedAt = performance.now();
    samplesMs.length < SAMPLES && performance.now() - startedAt < SAMPLING_MS;
  ) {
    const sentAt = performance.now();
    await send(samplesMs.length + 1);
    samplesMs.push(performance.now() - sentAt);
  }
  return judgeLatency(samplesMs, key === undefined ? 'consistent read' : 'conditional write', leaseMs);
}

export function judgeLatency(samplesMs: readonly number[], request: string, leaseMs: number): Result {
  const p99 = percentile(samplesMs, 0.99);
  const found =
    `${countOf(samplesMs.length, request)} took ` +
    `${formatDuration(percentile(samplesMs, 0.5))} at the median and ${formatDuration(p99)} at p99, which is ` +
    `${((100 * p99) / leaseMs).toFixed(1)} % of a lease of ${formatDuration(leaseMs)}`;
  if (p99 <= SLOW * leaseMs) return passed(found);
  const remedy = `Run closer to the table, or use a lease of at least ${Math.ceil(p99 / SLOW / 1_000)} s.`;
  return p99 > TOO_SLOW * leaseMs ? failed(found, `Heartbeats would time out. ${remedy}`) : warning(found, remedy);
}

function clock(offsetsMs: readonly number[]): Result {
  if (offsetsMs.length === 0) return unchecked('no response had a Date header', 'Check the clock in another way.');
  const offsetMs = percentile(offsetsMs, 0.5);
  if (Math.abs(offsetMs) <= NOTABLE_OFFSET_MS)
    return passed(`this host's clock is within ${formatDuration(NOTABLE_OFFSET_MS)} of DynamoDB's`);
  const found = `this host's clock is ${formatDuration(Math.abs(offsetMs))} ${offsetMs > 0 ? 'ahead of' : 'behind'} DynamoDB's`;
  if (Math.abs(offsetMs) >= MAX_OFFSET_MS)
    return failed(found, 'AWS rejects requests from such a clock. Synchronise it.');
  return warning(found, 'Leases do not depend on it, but due times, expiry and recorded times do. Synchronise it.');
}
