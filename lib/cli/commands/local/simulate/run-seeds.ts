/** Runs a range of seeds on all cores, and reports progress. */
import type { SeedRange } from '../../../../simulation/election/seeds.js';
import { CORES, inThreads } from '../../../../simulation/election/threads.js';
import { Totals } from '../../../../simulation/election/totals.js';
import { grouped } from './report.js';

const NOTE_EVERY_MS = 5_000;

/**
 * @param file the worker thread's module
 * @param note prints progress and elapsed time, the only output that varies between runs
 */
export async function runSeedRange<T extends SeedRange>(
  file: string,
  task: Omit<T, 'step'>,
  note: (line: string) => void,
): Promise<Totals> {
  const seeds = task.end - task.from;
  const totals = new Totals();
  const startedAt = performance.now();
  const seconds = () => (performance.now() - startedAt) / 1000;
  let reportedAt = startedAt;
  await inThreads<T>(file, task, (progress) => {
    for (const { seed, violations } of progress.violated) note(`seed ${seed}: ${violations[0]}`);
    totals.add(progress);
    if (performance.now() - reportedAt < NOTE_EVERY_MS) return;
    reportedAt = performance.now();
    const { violated, sums } = totals;
    note(
      `${grouped(sums.seeds)} of ${grouped(seeds)} simulations, ${violated.length} failed, ${seconds().toFixed(0)} s`,
    );
  });
  const { sums } = totals;
  if (sums.seeds !== seeds) throw new Error(`Only ${sums.seeds} of ${seeds} simulations ran: a thread exited early.`);
  note(`took ${seconds().toFixed(1)} s on ${CORES} cores: ${(seeds / seconds()).toFixed(0)} simulations per second`);
  return totals;
}
