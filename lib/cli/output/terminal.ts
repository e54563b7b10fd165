/** Where the program puts its words: results on standard output, all else on standard error; and what becomes of it when they cannot be written. */
import { plainText, visible } from '../../base/plain-text.js';
import { EXIT } from '../failure.js';
import { painted } from './style.js';

/** Where a command puts its words. Whatever they quote, a line stays one line, and a terminal obeys nothing in it but colours. */
export interface Terminal {
  /** A line of the result. */
  print(line: string): void;
  /** A line about the result: progress, warnings, what to do. */
  note(line: string): void;
  /** A value as one line of JSON on standard output. */
  json(value: unknown): void;
}

export const terminal: Terminal = {
  print: (line) => writeOut(`${painted(line)}\n`),
  note: (line) => writeErr(`${painted(line)}\n`),
  json: (value) => writeOut(`${visible(JSON.stringify(value, plainly))}\n`),
};

/** To standard output, as it is: for what is known to be safe, such as a script. */
export const writeOut = (text: string): void => write(process.stdout, text, endWithTheOutput);
/** To standard error, as it is. A command goes on without its notes: it may lead. */
export const writeErr = (text: string): void => write(process.stderr, text, () => {});

/** Listens for what a stream says later: a pipe reports its end when the write is long done. */
export function watchTheOutput(): void {
  process.stdout.on('error', endWithTheOutput);
  process.stderr.on('error', () => {});
}

/** A file reports at once, by an exception. */
function write(stream: NodeJS.WriteStream, text: string, failed: (error: NodeJS.ErrnoException) => void): void {
  try {
    stream.write(text);
  } catch (error) {
    failed(error as NodeJS.ErrnoException);
  }
}

/** A reader that went away (`tenure watch | head -1`) has what it wanted. A full disk has not. */
function endWithTheOutput(error: NodeJS.ErrnoException): never {
  if (error.code === 'EPIPE') process.exit(EXIT.done);
  const why = error.code === 'ENOSPC' ? 'no space is left on the device' : plainText(error.message);
  writeErr(`tenure: The result could not be written to standard output: ${why}.\n`);
  process.exit(EXIT.failed);
}

/** What leaders proclaim may hold what JSON has no words for. */
function plainly(_key: string, value: unknown): unknown {
  if (typeof value === 'bigint') return value.toString();
  if (value instanceof Set) return [...value];
  return value instanceof Uint8Array ? Buffer.from(value).toString('base64') : value;
}

/** The same message is news again after this time. */
const SAME_MS = 30_000;

/** For errors that come again and again, as in an outage: whether this one is to be shown. */
export function newsOnly(): (message: string) => boolean {
  let last = { message: '', at: 0 };
  return (message) => {
    if (message === last.message && Date.now() - last.at < SAME_MS) return false;
    last = { message, at: Date.now() };
    return true;
  };
}
