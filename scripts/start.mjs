#!/usr/bin/env node
/**
 * `npm start`, which needs only Node in a fresh clone. Installs missing dependencies, then runs `demo/start.ts` in
 * this process, so that it keeps the signals, the exit code and the terminal.
 */
import { dirname, join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { ensureInstalled } from './install.mjs';

const root = dirname(dirname(fileURLToPath(import.meta.url)));
try {
  await ensureInstalled(root);
} catch (error) {
  console.error(error.message);
  process.exit(1);
}
const { runnable } = await loadRunnable(join(root, 'lib/local/process/runnable.ts'));
const { main } = await import(pathToFileURL(runnable(join(root, 'demo/start.ts'))).href);
process.exitCode = await main(process.argv.slice(2));

/**
 * Bootstraps the TypeScript launcher, which is itself TypeScript: compiles it in memory and imports it as a data URL.
 */
async function loadRunnable(file) {
  const { buildSync } = await import('esbuild');
  const { outputFiles } = buildSync({
    entryPoints: [file],
    write: false,
    bundle: true,
    format: 'esm',
    platform: 'node',
    define: { 'import.meta.url': JSON.stringify(pathToFileURL(file).href) },
  });
  return import(`data:text/javascript,${encodeURIComponent(outputFiles[0].text)}`);
}
