/**
 * Measures the CPU time of `import 'tenure'` against the DynamoDB client alone, which every election needs. It runs on
 * the images' Node, and compares each start with the SDK's start just before it.
 */
import { execFileSync } from 'node:child_process';
import { NODE_VERSION } from '../lib/names/node-version.js';
import { nodeRelease } from '../test/e2e/package/nodes.js';
import type { Options } from './options.js';
import type { Parts } from './results.js';
import { ROOT } from './setup.js';

/** The first is the baseline. */
const MODULES = ['@aws-sdk/client-dynamodb', 'tenure', 'tenure/lambda'];

/**
 * Builds the package and imports each module in a new process. The modules alternate, so that they see the same load.
 * The ratios depend on Node's version, so this is always that of the images.
 */
export async function imports({ quick }: Options): Promise<Parts['import']> {
  execFileSync('npm', ['run', 'build'], { cwd: ROOT, stdio: ['ignore', 'ignore', 'inherit'] });
  const { file: node } = await nodeRelease(NODE_VERSION, console.log);
  const found = MODULES.map((module) => ({ module, cpuMs: [] as number[] }));
  for (let start = 0; start < (quick ? 2 : 41); start += 1) {
    for (const { module, cpuMs } of found) cpuMs.push(cpuMsToImport(node, module));
  }
  return found;
}

/** The CPU time of all threads, from the start of Node until the module is loaded. */
function cpuMsToImport(node: string, module: string): number {
  const code =
    `import('${module}').then(() => { const { user, system } = process.cpuUsage(); ` +
    'console.log((user + system) / 1000); });';
  return Number(execFileSync(node, ['-e', code], { cwd: ROOT, encoding: 'utf8' }));
}
