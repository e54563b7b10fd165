/** Output: results go to standard output, and everything else to standard error. */
import { once } from 'node:events';
import { stringifyJson } from '../../base/json-source.js';
import { escapeInvisible, plainText } from '../../base/plain-text.js';
import { EXIT } from '../failure.js';
import { forTerminal } from './style.js';

/**
 * A command's output. Control characters are escaped, so untrusted text cannot break a line or control the terminal.
 */
export interface Terminal {
  /** Prints a result line on standard output. */
  print(line: string): void;
  /** Prints progress, a warning or advice on standard error. */
  note(line: string): void;
  /** Prints a value as one line of JSON on standard output. */
  json(value: unknown): void;
}

export const terminal: Terminal = {
  print: (line) => writeOut(`${forTerminal(line)}\n`),
  note: (line) => writeErr(`${forTerminal(line)}\n`),
  json: (value) => writeOut(`${jsonText(value)}\n`),
};

/** A value as JSON that is safe for a terminal. */
export const jsonText = (value: unknown): string => escapeInvisible(stringifyJson(value, jsonReplacer));

/** Waits for a slow reader of standard output, so that a long result does not pile up in memory. */
export async function outputDrained(): Promise<void> {
  if (process.stdout.writableNeedDrain) await once(process.stdout, 'drain');
}

/** Writes trusted text, such as a script, to standard output without escaping. */
export const writeOut = (text: string): void => write(process.stdout, text, exitOnOutputError);
/** Writes to standard error without escaping. Failures are ignored, because they must not stop a leader. */
export const writeErr = (text: string): void => write(process.stderr, text, () => {});

/** Handles asynchronous write errors: a pipe reports EPIPE after the write has returned. */
export function handleOutputErrors(): void {
  process.stdout.on('error', exitOnOutputError);
  process.stderr.on('error', () => {});
}

/** Writes to a file fail synchronously. */
function write(stream: NodeJS.WriteStream, text: string, failed: (error: NodeJS.ErrnoException) => void): void {
  try {
    stream.write(text);
  } catch (error) {
    failed(error as NodeJS.ErrnoException);
  }
}

/** A closed pipe (`tenure watch | head -1`) is a normal exit. Any other error, such as a full disk, is a failure. */
function exitOnOutputError(error: NodeJS.ErrnoException): never {
  if (error.code === 'EPIPE') process.exit(EXIT.done);
  const why = error.code === 'ENOSPC' ? 'no space is left on the device' : plainText(error.message);
  writeErr(`tenure: The result could not be written to standard output: ${why}.\n`);
  process.exit(EXIT.failed);
}

/** Converts the proclaimed values that JSON cannot represent. */
function jsonReplacer(_key: string, value: unknown): unknown {
  if (typeof value === 'bigint') return value.toString();
  if (value instanceof Set) return [...value];
  return value instanceof Uint8Array ? Buffer.from(value).toString('base64') : value;
}

/** A repeated message is shown again after this time. */
const REPEAT_AFTER_MS = 30_000;

/** Returns a filter that suppresses repeats of the same message, as during an outage. */
export function repeatFilter(): (message: string) => boolean {
  let last = { message: '', at: 0 };
  return (message) => {
    if (message === last.message && Date.now() - last.at < REPEAT_AFTER_MS) return false;
    last = { message, at: Date.now() };
    return true;
  };
}

export const CLEAR = '\r\u001b[K';
const BAR_WIDTH = 24;

/** A progress bar on standard error that is redrawn in place. Shown only on a terminal. */
export class ProgressLine {
  readonly #isEnabled = Boolean(process.stderr.isTTY);
  #isDrawn = false;

  /** @example progress.show(3, 10, 'tasks finished') */
  show(done: number, all: number, what: string): void {
    if (!this.#isEnabled) return;
    const bar = '#'.repeat(Math.floor((BAR_WIDTH * done) / all)).padEnd(BAR_WIDTH, '-');
    writeErr(`${CLEAR}[${bar}] ${done} of ${all} ${what}`);
    this.#isDrawn = true;
  }

  /** Call before writing anything else. */
  clear(): void {
    if (this.#isDrawn) writeErr(CLEAR);
    this.#isDrawn = false;
  }
}
