/** Writes a file's bytes to standard output. */
import { Failure, usage } from '../failure.js';

/** The file name that stands for standard input or output. */
export const PIPE = '-';

/** @throws Failure if standard output is a terminal */
export function checkBinaryOutput(): void {
  if (process.stdout.isTTY)
    throw usage('The output is binary, but standard output is a terminal. Redirect it, or name a file.');
}

/** Unlike other output, it is useless unless it is whole, so a closed pipe is an error. */
export async function writeBinaryOutput(pieces: AsyncIterable<Uint8Array>): Promise<void> {
  const { stdout } = process;
  stdout.removeAllListeners('error').on('error', () => {});
  try {
    for await (const piece of pieces)
      await new Promise<void>((resolve, reject) => stdout.write(piece, (error) => (error ? reject(error) : resolve())));
  } catch (error) {
    const { syscall, code, message } = error as NodeJS.ErrnoException;
    if (syscall === undefined) throw error;
    const why = code === 'EPIPE' ? 'its reader has closed the pipe' : message;
    throw new Failure(`Only a part was written to standard output: ${why}.`);
  }
}
