/** Runs seeds side by side: one thread for each core, and the seeds dealt out in turn. */
import { availableParallelism } from 'node:os';
import type { Worker } from 'node:worker_threads';
import { programBeside, startThread } from '../../base/thread.js';
import type { Progress, Task } from './seeds.js';

/** The thread's program. */
export const WORKER = programBeside(import.meta.url, 'worker');

export const CORES = availableParallelism();

/** Room for what worlds leave behind: with Node's 48 MB it is looked through more often, and a world takes a tenth longer. */
const resourceLimits = { maxYoungGenerationSizeMb: 96 };

/**
 * @param file the thread's program: {@link WORKER}, or a bundle of it
 * @param report called with what has happened since the last call
 * @returns when all threads have ended; rejects if one breaks
 */
export async function inThreads<T extends Task>(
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
        else void worker.terminate(); // a simulated world leaves promises behind that nobody settles
      });
    });
  try {
    await Promise.all(Array.from({ length: cores }, (_, index) => run(index)));
  } finally {
    await stop();
  }
}
