/** Measures the CPU time of `import 'tenure'` against the DynamoDB client alone, which every election needs. */
import { execFileSync } from 'node:child_process';
import type { Options } from './options.js';
import type { Results } from './results.js';
import { describeSetting, load, ROOT } from './setup.js';

/** The first is the baseline. */
const MODULES = ['@aws-sdk/client-dynamodb', 'tenure', 'tenure/lambda'];

type Imports = NonNullable<Results['imports']>;

/**
 * Builds the package and imports each module in a new process. The modules alternate, so that they see the same load.
 */
export async function imports(
  { amount }: Options,
  args: readonly string[],
  log: (line: string) => void,
): Promise<Imports> {
  execFileSync('npm', ['run', 'build'], { cwd: ROOT, stdio: ['ignore', 'ignore', 'inherit'] });
  const setting = await describeSetting(args, 'the built package');
  const found = MODULES.map((module) => ({ module, cpuMs: [] as number[] }));
  for (let start = 0; start < amount.starts; start += 1) {
    for (const { module, cpuMs } of found) cpuMs.push(cpuMsToImport(module, ROOT));
  }
  setting.load.after = load();
  log(`${amount.starts} starts with each of ${MODULES.join(', ')}`);
  return { setting, found };
}

/** The CPU time of all threads, from the start of Node until the module is loaded. */
export function cpuMsToImport(module: string, cwd: string): number {
  const code =
    `import('${module}').then(() => { const { user, system } = process.cpuUsage(); ` +
    'console.log((user + system) / 1000); });';
  return Number(execFileSync(process.execPath, ['-e', code], { cwd, encoding: 'utf8' }));
}
