/** Writes results to `bench/results.json`, the picture and the manual. */
import { existsSync } from 'node:fs';
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { picture } from './picture.js';
import { tables } from './report.js';
import type { Results } from './results.js';
import { ROOT, type Setting } from './setup.js';

const RESULTS = join(ROOT, 'bench', 'results.json');
const PICTURE = join(ROOT, 'docs', 'img', 'bench.svg');
const PAGE = join(ROOT, 'docs', 'reference', 'benchmarks.md');
const TABLES = /(<!-- tables: [^>]*-->\n)[\s\S]*(\n<!-- end of the tables -->)/;

export async function publish(results: Results): Promise<void> {
  const round = (_: string, value: unknown) => (typeof value === 'number' ? Math.round(value * 1e3) / 1e3 : value);
  await writeFile(RESULTS, `${JSON.stringify(results, round)}\n`);
  if (results.failover !== undefined) await writeFile(PICTURE, picture(results.failover, results.setting));
  const page = await readFile(PAGE, 'utf8');
  await writeFile(
    PAGE,
    page.replace(TABLES, (_, begin: string, end: string) => `${begin}\n${tables(results)}\n${end}`),
  );
}

/**
 * The published results, for a run that replaces only some parts.
 * @throws Error if they are from another release or machine, because one line names those for all tables
 */
export async function publishedParts(now: Setting): Promise<Results | undefined> {
  if (!existsSync(RESULTS)) return undefined;
  const results = JSON.parse(await readFile(RESULTS, 'utf8')) as Results;
  const origin = ({ release, machine, node }: Setting) => `release ${release} on ${machine}, Node ${node}`;
  if (origin(results.setting) === origin(now)) return results;
  throw new Error(
    `The published tables are from ${origin(results.setting)}, but this is ${origin(now)}. Leave out --only or --save.`,
  );
}
