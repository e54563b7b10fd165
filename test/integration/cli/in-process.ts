/**
 * The command line in this process: for what it says and its exit code, at a tenth of the cost. That a process ends, and what
 * it does with signals and its environment, is seen where `cli.ts` starts one.
 */
import { AsyncLocalStorage } from 'node:async_hooks';
import { main } from '../../../lib/cli/main.js';

export interface Said {
  readonly code: number;
  readonly out: string;
  readonly err: string;
}

/** Each call has its own, however many there are at a time. */
const calls = new AsyncLocalStorage<{ out: string; err: string }>();

function collect(stream: NodeJS.WriteStream, where: 'out' | 'err'): void {
  const write = stream.write.bind(stream) as (...given: unknown[]) => boolean;
  stream.write = (text: string | Uint8Array, ...rest: unknown[]) => {
    const said = calls.getStore();
    if (said === undefined) return write(text, ...rest);
    said[where] += text;
    return true;
  };
  stream.setMaxListeners(0); // each call listens for its errors
}

collect(process.stdout, 'out');
collect(process.stderr, 'err');

/** `tenure` with these arguments. */
export async function tenure(...args: readonly string[]): Promise<Said> {
  const said = { out: '', err: '' };
  const code = await calls.run(said, () => main(args));
  return { code, ...said };
}
