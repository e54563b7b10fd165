/** The task counts of one worker. They are documented in docs/operating/metrics.md. */
import type { Meter } from '../../election/metrics.js';
import { type Handler, ReleaseTask } from './claim.js';

const OUTCOMES = ['done', 'failed', 'released'] as const;

/** Wraps a handler, and counts its calls. @param pool the cluster and pool, as in `shop/sums` */
export function measureTasks(handler: Handler, meter: Meter, pool: string): Handler {
  const running = meter.createUpDownCounter('tenure.task.running', {
    description: 'The number of tasks that this worker is running.',
    unit: '{task}',
  });
  const tries = meter.createCounter('tenure.task.tries', {
    description: 'The number of tries that this worker has finished.',
    unit: '{try}',
  });
  const ofPool = { 'tenure.pool.name': pool };
  const count = (value: number, outcome: (typeof OUTCOMES)[number]): void =>
    tries.add(value, { ...ofPool, 'tenure.task.outcome': outcome });
  running.add(0, ofPool);
  for (const outcome of OUTCOMES) count(0, outcome);
  return async (task) => {
    running.add(1, ofPool);
    try {
      const result = await handler(task);
      count(1, 'done');
      return result;
    } catch (error) {
      count(1, error instanceof ReleaseTask ? 'released' : 'failed');
      throw error;
    } finally {
      running.add(-1, ofPool);
    }
  };
}
