/** The metrics of tasks. They are documented in docs/reference/monitoring.md#metrics-of-elections-jobs-and-tasks. */
import type { Meter } from '../../../base/meter.js';
import { nextTryOf } from './handler-errors.js';
import { type TaskInstrumentation, taskHooks } from './instrumentation.js';

/**
 * Records the metrics of every worker that starts in this process from now on.
 * @returns a function that stops recording
 */
export const measureTasks = (meter: Meter): (() => void) => taskHooks.add(meter, () => recorderOf(meter));

function recorderOf(meter: Meter): TaskInstrumentation {
  const running = meter.createUpDownCounter('tenure.task.running', {
    description: 'The number of tasks that this worker is running.',
    unit: '{task}',
  });
  const tries = meter.createCounter('tenure.task.tries', {
    description: 'The number of tries that this worker has finished.',
    unit: '{try}',
  });
  const ended = meter.createCounter('tenure.task.ended', {
    description: 'The number of tasks whose final state this worker has recorded.',
    unit: '{task}',
  });
  const stored = meter.createGauge('tenure.task.stored', {
    description: 'The number of open, failed or dead tasks in the pool, counted up to about 1,000.',
    unit: '{task}',
  });
  const of = (pool: string) => ({ 'tenure.pool.name': pool });
  const withOutcome = (pool: string, outcome: string) => ({ ...of(pool), 'tenure.task.outcome': outcome });
  const inState = (pool: string, state: string) => ({ ...of(pool), 'tenure.task.state': state });
  return {
    // A series must exist before its first increase, or a rate misses that increase.
    working(pool) {
      running.add(0, of(pool));
      for (const outcome of ['done', 'failed', 'released']) tries.add(0, withOutcome(pool, outcome));
      for (const state of ['done', 'failed', 'dead']) ended.add(0, inState(pool, state));
    },
    async around(pool, _, run) {
      running.add(1, of(pool));
      try {
        const result = await run();
        tries.add(1, withOutcome(pool, 'done'));
        return result;
      } catch (error) {
        tries.add(1, withOutcome(pool, nextTryOf(error) === 'release' ? 'released' : 'failed'));
        throw error;
      } finally {
        running.add(-1, of(pool));
      }
    },
    ended: (pool, state) => ended.add(1, inState(pool, state)),
    counted(pool, counts) {
      for (const state of ['open', 'failed', 'dead'] as const) stored.record(counts[state], inState(pool, state));
    },
  };
}
