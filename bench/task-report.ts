/** The tables of pools, clusters and queues. */
import type { QueueName } from './queues/queue.js';
import type { Results } from './results.js';
import type { Spread } from './statistics.js';
import { captionOf, quantiles, table, whole } from './table.js';

const QUEUE_TITLES: Record<QueueName, string> = { tenure: 'Tenure', bullmq: 'BullMQ 6.7.12', sqs: 'SQS' };
const rate = (perSecond: number): string => whole(Math.round(perSecond));

export function taskTables({ workforce, registry, queues }: Results): string[][] {
  const parts: string[][] = [];
  if (workforce !== undefined) {
    const { submitted, enginePerSecond, done, begunMs, claimedMs, diedMs, leaseMs, setting } = workforce;
    const waits = (what: string, times: readonly number[] | Spread) => [what, ...quantiles(times, true)];
    parts.push([
      'Tasks of a pool',
      table(
        [
          'submitted a second by so many callers',
          'added to each request',
          'one at a time',
          'by `scatter()`',
          'times as many',
        ],
        submitted.map(({ callers, delayMs, one, many }) => [
          ...[`${callers}`, `${delayMs} ms`],
          ...[rate(one), rate(many), (many / one).toFixed(1)],
        ]),
      ),
      `The engine takes ${rate(enginePerSecond)} such items a second by a bare \`BatchWriteItem\`. So it is the limit of \`scatter()\` here, however many call it.`,
      table(
        ['workers', 'tasks a second, submitted, done and gathered'],
        done.map(({ workers, perSecond }) => [`${workers}`, rate(perSecond)]),
      ),
      table(
        ['how long tasks take, in ms', 'tasks', 'p50', 'p90', 'p99', 'max'],
        [
          waits('from the submission to the beginning, in an idle pool', begunMs),
          waits('from the claim to the end, in a busy pool, of tasks that do nothing', claimedMs ?? []),
          waits(`from the death of the worker to the next beginning (lease ${leaseMs} ms)`, diedMs),
        ],
      ),
      'The engine, the workers and what submits share the processors of this machine: so more workers do no more here.',
      captionOf(setting),
    ]);
  }
  if (registry !== undefined) {
    const { joinedMs, leftMs, silenced, setting } = registry;
    parts.push([
      'Members that join and leave: until a watcher hears of it, in ms',
      table(
        ['from', 'times', 'p50', 'p90', 'p99', 'max'],
        [
          ['`join()`', ...quantiles(joinedMs, true)],
          ['`leave()`', ...quantiles(leftMs, true)],
          [
            `the silence of a third of ${whole(silenced.members)} (lease ${silenced.leaseMs} ms)`,
            ...quantiles(silenced.heardMs, true),
          ],
        ],
      ),
      'The brake holds so many expiries back for two more leases. The bench fails if one is reported twice, or if a member that lives is expired.',
      captionOf(setting),
    ]);
  }
  if (queues !== undefined) {
    const { rows, missing, setting } = queues;
    parts.push([
      'The same tasks in other queues: how many a second',
      table(
        ['system', 'runs here on', 'submitted one at a time', 'submitted at once', 'submitted, done and reported'],
        rows.map(({ system, on, one, many, done }) => [QUEUE_TITLES[system], on, ...[one, many, done].map(rate)]),
      ),
      ...missing,
      captionOf(setting),
    ]);
  }
  return parts;
}
