/**
 * The package as it ships, built once for all tests together with the test programs and the examples. Node starts built
 * code in a third of the time that tsx takes.
 */
import { cpSync, existsSync, mkdirSync, mkdtempSync, renameSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { build } from 'esbuild';
import { inject } from 'vitest';
import { writeCharts } from '../../bin/build/charts.mjs';
import { completeEsModules } from '../../bin/build/modules.mjs';
import { until } from './until.js';

const ROOT = fileURLToPath(new URL('../..', import.meta.url));
const PACKAGE = inject('builtPackage');
const UNFINISHED = `${PACKAGE}-unfinished`;

/** The built counterpart of a source file. @param source a path from the root, such as `examples/leader.ts` */
export const built = (source: string): string => join(PACKAGE, 'dist', source.replace(/\.ts$/, '.js'));

/**
 * The environment that runs a Node program on the clock of `stall-free-clock.ts`, starting from this process's time. For programs
 * whose requests have short timeouts, and whose leases no other process waits for.
 */
export function stallFreeEnv(engine: string): { NODE_OPTIONS: string } {
  const url = pathToFileURL(built('test/support/stall-free-preload.ts'));
  // biome-ignore lint/complexity/useDateNow: only `new Date()` still reads the real clock
  const lagMs = new Date().getTime() - Date.now();
  url.search = `${new URLSearchParams({ engine, lagMs: `${lagMs}` })}`;
  return { NODE_OPTIONS: `${process.env.NODE_OPTIONS ?? ''} --import=${url}` };
}

async function buildInto(folder: string): Promise<void> {
  cpSync(join(ROOT, 'package.json'), join(folder, 'package.json'));
  for (const path of ['entries', 'lib/console/public', 'lib/local/engine/assets'])
    cpSync(join(ROOT, path), join(folder, path), { recursive: true });
  for (const path of ['node_modules', '.engines'])
    if (existsSync(join(ROOT, path))) symlinkSync(join(ROOT, path), join(folder, path));
  const dist = join(folder, 'dist');
  await build({
    entryPoints: ['bin', 'examples', 'lambda', 'lib', 'test'].map((topLevel) => join(ROOT, topLevel, '**/*.ts')),
    outbase: ROOT,
    outdir: dist,
    format: 'esm',
    platform: 'node',
    target: 'node20',
    logLevel: 'error',
  });
  await Promise.all([completeEsModules(dist), writeCharts(dist)]);
}

// The first test file that needs it builds it, and the others wait for that.
const isFirst = mkdirSync(UNFINISHED, { recursive: true }) !== undefined;
if (isFirst) {
  const folder = mkdtempSync(join(UNFINISHED, 'package-'));
  await buildInto(folder);
  renameSync(folder, PACKAGE);
}
await until('another test file to build the package', () => existsSync(PACKAGE));
