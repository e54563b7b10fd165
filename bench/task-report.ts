/** The tables of pools, clusters and queues. */
import type { QueueName } from './queues/queue.js';
import type { Results } from './results.js';
import type { Spread } from './statistics.js';
import { quantiles, table, whole } from './table.js';

const QUEUE_TITLES: Record<QueueName, string> = { tenure: 'Tenure', bullmq: 'BullMQ 6.7.12', sqs: 'SQS' };
const rate = (perSecond: number): string => whole(Math.round(perSecond));

export function taskTables({ workforce, registry, queues }: Results): string[][] {
  const parts: string[][] = [];
  if (workforce !== undefined) {
    const { submitted, enginePerSecond, done, begunMs, claimedMs, diedMs, leaseMs } = workforce;
    const waits = (what: string, times: readonly number[] | Spread) => [what, ...quantiles(times, true)];
    parts.push([
      'Tasks of a pool',
      table(
        ['submitters', 'added latency', '`submit()`/s', '`scatter()` tasks/s', 'ratio'],
        submitted.map(({ callers, delayMs, one, many }) => [
          ...[`${callers}`, `${delayMs} ms`],
          ...[rate(one), rate(many), (many / one).toFixed(1)],
        ]),
      ),
      `The engine itself accepts ${rate(enginePerSecond)} such items a second by \`BatchWriteItem\`, which limits \`scatter()\` here.`,
      table(
        ['workers', 'tasks/s, end to end'],
        done.map(({ workers, perSecond }) => [`${workers}`, rate(perSecond)]),
      ),
      table(
        ['latency, ms', 'tasks', 'p50', 'p90', 'p99', 'max'],
        [
          waits('submission to start, idle pool', begunMs),
          waits('claim to completion, busy pool', claimedMs ?? []),
          waits(`worker's death to restart (lease ${leaseMs} ms)`, diedMs),
        ],
      ),
      'The engine, the workers and the submitter share the machine, so more workers add no throughput here.',
    ]);
  }
  if (registry !== undefined) {
    const { joinedMs, leftMs, silenced } = registry;
    parts.push([
      'Membership changes: ms until a watcher sees them',
      table(
        ['change', 'samples', 'p50', 'p90', 'p99', 'max'],
        [
          ['`join()`', ...quantiles(joinedMs, true)],
          ['`leave()`', ...quantiles(leftMs, true)],
          [
            `a third of ${whole(silenced.members)} members cut off (lease ${silenced.leaseMs} ms)`,
            ...quantiles(silenced.heardMs, true),
          ],
        ],
      ),
      'The brake delays a mass expiry by two leases. The benchmark fails if an expiry is reported twice or a live member expires.',
    ]);
  }
  if (queues !== undefined) {
    const { rows, missing } = queues;
    parts.push([
      'Other queues: tasks/s',
      table(
        ['system', 'backend', 'submitted singly', 'submitted in bulk', 'end to end'],
        rows.map(({ system, on, one, many, done }) => [QUEUE_TITLES[system], on, ...[one, many, done].map(rate)]),
      ),
      ...missing,
    ]);
  }
  return parts;
}
