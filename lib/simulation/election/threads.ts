/** Runs seeds in parallel, round-robin over one thread for each core. */
import { availableParallelism } from 'node:os';
import type { Worker } from 'node:worker_threads';
import { programBeside, startThread } from '../../base/thread.js';
import type { Progress, SeedRange } from './seeds.js';

/** The thread's program. */
export const WORKER = programBeside(import.meta.url, 'worker');

export const CORES = availableParallelism();

/** With Node's default of 48 MB, more frequent collections make a run a tenth slower. */
const resourceLimits = { maxYoungGenerationSizeMb: 96 };

/**
 * @param file the thread's program: {@link WORKER}, or a bundle of it
 * @param report receives the progress since its previous call
 * @returns when all threads have exited; rejects if one fails
 */
export async function inThreads<T extends SeedRange>(
  file: string,
  task: Omit<T, 'step'>,
  report: (progress: Progress) => void,
  { cores = CORES }: { cores?: number } = {},
): Promise<void> {
  const workers: Worker[] = [];
  const stop = () => Promise.all(workers.map((worker) => worker.terminate()));
  const run = (index: number) =>
    new Promise<void>((resolve, reject) => {
      const workerData = { ...task, from: task.from + index, step: cores };
      const worker = startThread(file, { workerData, resourceLimits });
      workers.push(worker);
      worker.on('error', reject);
      worker.on('exit', () => resolve());
      worker.on('message', (progress: Progress) => {
        report(progress);
        const over = progress.done || (task.untilViolated && progress.violated.length > 0);
        if (!over) return;
        if (task.untilViolated && progress.violated.length > 0) void stop();
        else void worker.terminate(); // a finished run leaves promises that never settle
      });
    });
  try {
    await Promise.all(Array.from({ length: cores }, (_, index) => run(index)));
  } finally {
    await stop();
  }
}
