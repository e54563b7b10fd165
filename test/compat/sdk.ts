/** `tsx test/compat/sdk.ts lowest|newest ARGUMENT ...`: runs vitest with these arguments on another release of the AWS SDK. */
import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { must, run } from '../e2e/package/checks.js';
import { ROOT, readJson } from './builds.js';

const PACKAGES = ['@aws-sdk/client-dynamodb', '@aws-sdk/lib-dynamodb'];
const { peerDependencies } = readJson(ROOT, 'package.json');
const [which, ...args] = process.argv.slice(2);
if (which !== 'lowest' && which !== 'newest') throw new Error(`Expected lowest or newest, got ${which}.`);

const folder = mkdtempSync(join(tmpdir(), 'tenure-sdk-'));
try {
  writeFileSync(join(folder, 'package.json'), '{ "private": true }');
  const specs = PACKAGES.map((name) => `${name}@${which === 'newest' ? 'latest' : peerDependencies[name].slice(1)}`);
  const install = ['install', '--ignore-scripts', '--no-audit', '--no-fund', ...specs];
  await must(
    `npm ${install.join(' ')}`,
    run('npm', install, folder, { npm_config_prefer_offline: `${which === 'lowest'}` }),
  );
  for (const name of PACKAGES) console.log(name, readJson(folder, 'node_modules', name, 'package.json').version);
  const env = { ...process.env, SDK_UNDER_TEST: join(folder, 'node_modules') };
  const vitest = join(ROOT, 'node_modules/vitest/vitest.mjs');
  process.exitCode = spawnSync(process.execPath, [vitest, ...args], { env, stdio: 'inherit' }).status ?? 1;
} finally {
  rmSync(folder, { recursive: true, force: true });
}
