import type { QueueName } from './queues/queue.js';
import type { Results } from './results.js';
import type { Spread } from './statistics.js';
import { quantiles, type Section, table, whole } from './table.js';
import { taskScalingTable } from './task-scaling.js';
import type { TargetRow } from './task-targets.js';

const QUEUE_TITLES: Record<QueueName, string> = { tenure: 'Tenure', bullmq: 'BullMQ 6.7.12', sqs: 'SQS' };
const rate = (perSecond: number): string => whole(Math.round(perSecond));

export function taskTables({ workforce, membership, queues, taskTargets, taskScaling }: Results): Section[] {
  const parts: Section[] = [];
  if (workforce !== undefined) {
    const { submitted, enginePerSecond, done, begunMs, claimedMs, diedMs, leaseMs } = workforce;
    const waits = (what: string, times: readonly number[] | Spread) => [what, ...quantiles(times, true)];
    parts.push([
      workforce,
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
  if (membership !== undefined) {
    const { joinedMs, leftMs, silenced } = membership;
    parts.push([
      membership,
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
      queues,
      'Other queues: tasks/s',
      table(
        ['system', 'backend', 'submitted singly', 'submitted in bulk', 'end to end'],
        rows.map(({ system, on, one, many, done }) => [QUEUE_TITLES[system], on, ...[one, many, done].map(rate)]),
      ),
      ...missing,
    ]);
  }
  if (taskTargets !== undefined) parts.push([taskTargets, ...besideBullMq(taskTargets)]);
  if (taskScaling !== undefined) parts.push([taskScaling, ...taskScalingTable(taskScaling)]);
  return parts;
}

function besideBullMq(found: NonNullable<Results['taskTargets']>): string[] {
  const { rows, missing, polledStartMs, barePerSecond } = found;
  const each = (what: string, cell: (row: TargetRow) => string) => [what, ...rows.map(cell)];
  const ofPool = (what: string, cell: string) => each(what, ({ system }) => (system === 'tenure' ? cell : ''));
  const percentiles = ({ p50, p90 }: Spread) => `${p50.toFixed(1)} (${p90.toFixed(1)})`;
  const backlogs = rows[0]!.backlogs.map(({ tasks }) => whole(tasks)).join(' and ');
  const byBacklog = (what: string, key: 'cpuMsPerTask' | 'heapMb') =>
    each(`${what}, backlogs of ${backlogs}`, (row) => row.backlogs.map((one) => one[key].toFixed(2)).join(' and '));
  const limit = barePerSecond / 3;
  return [
    'A pool beside BullMQ',
    table(
      each('', ({ system }) => QUEUE_TITLES[system]),
      [
        each('backend', ({ on }) => on),
        each('submission to start, idle, with `wake`: p50 (p90), ms', ({ startMs }) => percentiles(startMs)),
        ofPool('the same with default settings', percentiles(polledStartMs)),
        each('tasks/s, end to end', ({ perSecond }) => rate(perSecond)),
        ofPool("share of the engine's limit", `${Math.round((100 * rows[0]!.perSecond) / limit)} % of ${rate(limit)}`),
        byBacklog("worker's CPU ms per task", 'cpuMsPerTask'),
        byBacklog("worker's heap in MB", 'heapMb'),
      ],
    ),
    "A task takes three writes, so the engine's limit is a third of its rate of bare batched writes.",
    ...missing,
  ];
}
