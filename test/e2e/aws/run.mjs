#!/usr/bin/env node
/**
 * `npm run e2e`: deploys the app with the stock CDK CLI to a local AWS emulator, then kills leaders and drops and
 * corrupts messages. It needs only Node and Python.
 */
import { fileURLToPath } from 'node:url';
import { ensureInstalled } from '../../../scripts/install.mjs';

const root = fileURLToPath(new URL('../../..', import.meta.url));
try {
  await ensureInstalled(root);
} catch (error) {
  console.error(error.message);
  console.log('0 passed, 1 failed');
  process.exit(1);
}
const { register } = await import('tsx/esm/api');
register();
const { main } = await import('./main.ts');
process.exitCode = await main(process.argv.slice(2));
