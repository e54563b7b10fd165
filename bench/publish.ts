/** Writes results to `bench/results.json`, the picture, the manual and the README. */
import { existsSync } from 'node:fs';
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { headline } from './headline.js';
import { picture } from './picture.js';
import { tables } from './report.js';
import type { Results } from './results.js';
import { ROOT } from './setup.js';

const RESULTS = join(ROOT, 'bench', 'results.json');
const PICTURE = join(ROOT, 'docs', 'img', 'bench.svg');
const PAGE = join(ROOT, 'docs', 'reference', 'benchmarks.md');
const README = join(ROOT, 'README.md');
const TABLES = /(<!-- tables: [^>]*-->\n)[\s\S]*(\n<!-- end of the tables -->)/;

export async function publish(results: Results): Promise<void> {
  const round = (_: string, value: unknown) => (typeof value === 'number' ? Math.round(value * 1e3) / 1e3 : value);
  await writeFile(RESULTS, `${JSON.stringify(results, round)}\n`);
  const { failover, setting, partSettings } = results;
  await replaceTables(PAGE, tables(results));
  if (failover === undefined) return;
  await writeFile(PICTURE, picture(failover, partSettings?.failover ?? setting));
  await replaceTables(README, headline(failover, results.functions));
}

async function replaceTables(file: string, markdown: string): Promise<void> {
  const page = await readFile(file, 'utf8');
  await writeFile(
    file,
    page.replace(TABLES, (_, begin: string, end: string) => `${begin}\n${markdown}\n${end}`),
  );
}

/** The published results, for a run that replaces only some parts. */
export async function publishedResults(): Promise<Results | undefined> {
  return existsSync(RESULTS) ? (JSON.parse(await readFile(RESULTS, 'utf8')) as Results) : undefined;
}
