/**
 * Runs the CLI in this process, ten times faster than a child process. Use `cli.ts` to test signals, the environment
 * and process exit.
 */
import { AsyncLocalStorage } from 'node:async_hooks';
import { main } from '../../../lib/cli/main.js';

export interface CliResult {
  readonly code: number;
  readonly out: string;
  readonly err: string;
}

/** Keeps the output of concurrent calls apart. */
const calls = new AsyncLocalStorage<{ out: string; err: string }>();

function collect(stream: NodeJS.WriteStream, where: 'out' | 'err'): void {
  const write = stream.write.bind(stream) as (...given: unknown[]) => boolean;
  stream.write = (text: string | Uint8Array, ...rest: unknown[]) => {
    const output = calls.getStore();
    if (output === undefined) return write(text, ...rest);
    output[where] += text;
    return true;
  };
  stream.setMaxListeners(0); // each call adds an error listener
}

collect(process.stdout, 'out');
collect(process.stderr, 'err');
process.setMaxListeners(0); // each call may add signal listeners

/** Runs `tenure` with these arguments. */
export async function tenure(...args: readonly string[]): Promise<CliResult> {
  const output = { out: '', err: '' };
  const code = await calls.run(output, () => main(args));
  return { code, ...output };
}
