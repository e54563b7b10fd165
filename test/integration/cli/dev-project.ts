/** A user's project in a test's folder, and `tenure dev --work` in it. */
import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { packageRoot } from '../../../lib/base/package-root.js';
import type { LogEntry } from '../../../lib/cli/commands/local/functions/log.js';
import type { Cli } from './cli.js';

/** Work that runs `body`, and then holds the lease. */
export const workWith = (body = '', head = '') => `${head}
  import { spawn } from 'node:child_process';
  import { once } from 'node:events';
  export async function lead({ signal, term }: { signal: AbortSignal; term: number }) {
    ${body}
    if (!signal.aborted) await once(signal, 'abort');
  }`;

export const START_CHILD = "console.log('child', spawn('sleep', ['600'], { stdio: 'ignore' }).pid);";

export function argsFor(cli: Cli, source: string): string[] {
  mkdirSync(cli.file('node_modules/legacy'), { recursive: true });
  writeFileSync(cli.file('node_modules/legacy/index.js'), "module.exports = () => require('os').EOL.length;");
  const sdk = cli.file('node_modules/@aws-sdk');
  if (!existsSync(sdk)) symlinkSync(join(packageRoot(), 'node_modules/@aws-sdk'), sdk);
  writeFileSync(cli.file('work.ts'), source);
  return ['dev', '--port', '0', '--table', 'tenure', '--work', cli.file('work.ts')];
}

export async function start(cli: Cli, source: string, flags: string[], env: NodeJS.ProcessEnv = {}) {
  const defaults = flags.includes('--inspect') ? [] : ['--candidates', '2', '--lease', '8s'];
  const dev = cli.start([...argsFor(cli, source), '--json', ...defaults, ...flags], { env });
  await dev.waitFor('\n', 'out');
  const lines = () => dev.out.split('\n').slice(0, -1);
  const info: { pid: number; env: Record<string, string> } = JSON.parse(lines()[0]!);
  const log = (): LogEntry[] =>
    lines()
      .slice(1)
      .map((line) => JSON.parse(line));
  const numbersAfter = (pattern: RegExp) =>
    log().flatMap(({ message }) => pattern.exec(message)?.slice(1).map(Number) ?? []);
  return {
    process: dev,
    log,
    steps: (kind: LogEntry['step']) => log().filter(({ step }) => step === kind),
    children: () => numbersAfter(/^child (\d+)/),
    pids: () => [info.pid, ...numbersAfter(/^(?:child|cold start in process) (\d+)/)],
    tenure: (...args: string[]) => cli.run(args, { env: info.env }),
    startTenure: (...args: string[]) => cli.start(args, { env: info.env }),
    async logged(text: string): Promise<LogEntry> {
      await dev.waitFor(new RegExp(`${text}.*\n`), 'out');
      return log().find(({ message }) => new RegExp(text).test(message))!;
    },
  };
}

export const isFrozen = (pid: number): boolean =>
  execFileSync('ps', ['-o', 'stat=', '-p', `${pid}`], { encoding: 'utf8' })
    .trim()
    .startsWith('T');
