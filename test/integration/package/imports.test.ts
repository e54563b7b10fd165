/** Importing the library loads no undici, which an `import` of `node:http` would. */
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { expect, inject, test } from 'vitest';
import manifest from '../../../package.json' with { type: 'json' };
import '../../support/built.js';

/** NestJS and Hono's server load it themselves. The constructs run only at synthesis. */
const EXEMPT = ['./cloud', './http', './nestjs', './package.json'];

async function loadsUndici(modules: readonly string[]): Promise<boolean> {
  const code =
    `for (const name of ${JSON.stringify(modules)}) await import(name);` +
    "console.log(process.moduleLoadList.some((name) => name.includes('undici')));";
  const args = ['--input-type=module', '-e', code];
  const { stdout } = await promisify(execFile)(process.execPath, args, { cwd: inject('builtPackage') });
  return JSON.parse(stdout) as boolean;
}

test('no entry loads undici', async () => {
  const entries = Object.keys(manifest.exports).filter((entry) => !EXEMPT.includes(entry));
  expect(await loadsUndici(entries.map((entry) => entry.replace('.', 'tenure')))).toBe(false);
});

test('the check notices an import of node:http', async () => {
  expect(await loadsUndici(['node:http'])).toBe(true);
});
