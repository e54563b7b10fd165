/** Writes results to `bench/results.json`, the picture, the manual and the README. */
import { existsSync } from 'node:fs';
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { writeSection, writeTableAt } from '../test/support/markers.mjs';
import { headline } from './headline.js';
import { picture } from './picture.js';
import { tables } from './report.js';
import type { Results } from './results.js';
import { ROOT } from './setup.js';

const RESULTS = join(ROOT, 'bench', 'results.json');
const PICTURE = join(ROOT, 'docs', 'img', 'bench.svg');

export async function publish(measured: Results): Promise<void> {
  const round = (_: string, value: unknown) => (typeof value === 'number' ? Math.round(value * 1e3) / 1e3 : value);
  const saved = JSON.stringify(measured, round);
  await writeFile(RESULTS, `${saved}\n`);
  // The tables come from the rounded results, so that a test can generate them again.
  const results = JSON.parse(saved) as Results;
  const { failover, setting, partSettings } = results;
  writeSection('benchmarks', tables(results));
  if (failover === undefined) return;
  const { defaults: _, ...compared } = failover;
  await writeFile(PICTURE, picture(compared, partSettings?.failover ?? setting));
  writeTableAt('failover-times', headline(results).trim());
}

/** The published results, for a run that replaces only some parts. */
export async function publishedResults(): Promise<Results | undefined> {
  return existsSync(RESULTS) ? (JSON.parse(await readFile(RESULTS, 'utf8')) as Results) : undefined;
}
