/** The bundled package: what each entry loads, what the entries share, and how a stack trace leads to the source. */
import { execFile } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { build } from 'esbuild';
import { expect, test } from 'vitest';
import { packageRoot } from '../../../lib/base/package-root.js';
import { built } from '../../support/built.js';

const PACKAGE = join(built('.'), '..');
const BUNDLE = { bundle: true, write: false, packages: 'external', platform: 'node', format: 'esm' } as const;

/** Runs a program that can import `tenure`, and returns what it printed. */
async function printed(program: string, ...flags: string[]): Promise<string> {
  const args = [...flags, '--input-type=module', '-e', program];
  return (await promisify(execFile)(process.execPath, args, { cwd: PACKAGE })).stdout;
}

/** The files and the packages that are loaded before a module runs. */
async function loadedBy(absWorkingDir: string, path: string): Promise<{ files: number; packages: string[] }> {
  const { inputs } = (await build({ ...BUNDLE, absWorkingDir, entryPoints: [`./${path}`], metafile: true })).metafile;
  const files = new Set([path]);
  const packages = new Set<string>();
  for (const file of files) {
    for (const { path, kind, external } of inputs[file]!.imports) {
      if (kind !== 'import-statement' || path.startsWith('node:') || path === '<runtime>') continue;
      if (external) packages.add(/^(@[^/]+\/)?[^/]+/.exec(path)![0]);
      else files.add(path);
    }
  }
  return { files: files.size, packages: [...packages].sort() };
}

const CLIENT = '@aws-sdk/client-dynamodb';

test.each([
  ['lib/index.js', 4, [CLIENT]],
  ['lib/serverless/index.js', 10, [CLIENT]],
  ['lib/tasks/workforce/index.js', 25, [CLIENT]],
  ['lib/cloud/index.js', 15, ['aws-cdk-lib', 'constructs']],
  ['lib/testing/index.js', 25, [CLIENT]], // it has the code of a pool's lanes
  ['lib/opentelemetry/index.js', 10, ['@opentelemetry/api']],
  ['lib/postgres/index.js', 6, []],
  ['lib/forward/index.js', 6, []],
  ['lib/nestjs/index.js', 10, [CLIENT, '@nestjs/common', '@nestjs/core']],
  ['lib/cli/process/deadline-enforcer.js', 3, []],
  ['bin/tenure.js', 30, [CLIENT, 'commander']],
])('%s loads at most %i files, and of packages only %j', async (path, limit, packages) => {
  const loaded = await loadedBy(built('.'), path);
  expect(loaded.packages).toEqual(packages);
  expect(loaded.files).toBeLessThanOrEqual(limit);
});

test('each module is in one file, so all entries share its classes and its state', async () => {
  const { exports } = JSON.parse(readFileSync(join(PACKAGE, 'package.json'), 'utf8'));
  const entries = Object.values<{ default?: string }>(exports).flatMap((entry) => entry.default ?? []);
  const entryPoints = [...entries, built('bin/tenure.ts'), built('lambda/worker.ts')];
  const { metafile } = await build({ ...BUNDLE, absWorkingDir: PACKAGE, entryPoints, outdir: 'none', metafile: true });
  const sources = Object.keys(metafile.inputs).flatMap(
    (file) => readFileSync(join(PACKAGE, file), 'utf8').match(/^\/\/ lib\/\S+\.ts$/gm) ?? [],
  );
  expect(sources).toContain('// lib/base/errors.ts');
  // esbuild names the modules in `item.ts` too.
  const repeated = sources.filter((source, index) => sources.indexOf(source) !== index);
  expect(repeated.filter((source) => source !== '// lib/dynamo/item.ts')).toEqual([]);
});

test('an error of `tenure/cluster` has the very class that `tenure` exports', async () => {
  // `instanceof` would not show it, because the class accepts the errors of other copies.
  const program = `
    import { TenureError } from 'tenure';
    import { Cluster } from 'tenure/cluster';
    try { new Cluster({ name: '' }); } catch (error) { console.log(error.constructor === TenureError); }`;
  expect(await printed(program)).toBe('true\n');
});

test('no exported class or function is renamed', async () => {
  const program = `
    for (const entry of ['', '/lambda', '/cluster', '/workforce', '/recipes', '/http', '/testing', '/opentelemetry', '/postgres', '/forward', '/nestjs']) {
      const all = await import('tenure' + entry);
      for (const [name, value] of Object.entries(all))
        if (typeof value === 'function' && /\\$\\d/.test(value.name)) console.log(name, value.name);
    }`;
  expect(await printed(program)).toBe('');
});

const THROWS = `
  import { Election } from 'tenure';
  try { new Election({ name: 'x', tableName: 'tenure', leaseMs: 1 }); } catch (error) { console.log(error.stack); }`;

test('a frame has its real name, and the nearest comment above its line names the source', async () => {
  const [, file, line] = /at new Election \(file:\/\/(.+):(\d+):\d+\)/.exec(await printed(THROWS))!;
  const above = readFileSync(decodeURIComponent(file!), 'utf8').split('\n').slice(0, Number(line));
  expect(above.findLast((text) => text.startsWith('// lib/'))).toBe('// lib/election/election.ts');
});

test('with source maps, a frame names the line of the source', async () => {
  const stack = await printed(THROWS, '--enable-source-maps');
  const [, source, line] = /\n +at .*?\/tenure\/(lib\/\S+\.ts):(\d+):/.exec(stack)!;
  expect(readFileSync(join(packageRoot(), source!), 'utf8').split('\n')[Number(line) - 1]).toMatch(/new TenureError\(/);
  expect(stack).toMatch(/at (new )?Election \(.*\/tenure\/lib\/election\/election\.ts:\d+/);
});

test('the source maps do not contain the sources, which are larger than the code', () => {
  const maps = readdirSync(built('.'), { recursive: true, encoding: 'utf8' }).filter((path) => path.endsWith('.map'));
  const hasSources = (path: string) => JSON.parse(readFileSync(built(path), 'utf8')).sourcesContent?.some(Boolean);
  expect(maps).toContain(join('bin', 'tenure.js.map'));
  expect(maps.filter(hasSources)).toEqual([]);
});

test("a user's bundler drops what the program does not use", async () => {
  const contents = "export { TenureError } from './lib/index.js';";
  const { outputFiles } = await build({ ...BUNDLE, stdin: { contents, resolveDir: built('.') }, minify: true });
  expect(outputFiles[0]!.contents.length).toBeLessThan(25_000);
});

test('no entry with a fence imports the document client, even lazily', async () => {
  const entryPoints = ['lib/index.js', 'lib/recipes/index.js', 'lib/tasks/workforce/index.js'].map(built);
  const { metafile } = await build({ ...BUNDLE, entryPoints, outdir: 'none', metafile: true, logLevel: 'error' });
  const imported = Object.values(metafile.inputs).flatMap(({ imports }) => imports.map(({ path }) => path));
  expect(imported).toContain(CLIENT);
  expect(imported).not.toContain('@aws-sdk/lib-dynamodb');
});
