/** The progress of a long step on standard error: in place on a terminal, and otherwise as a line every few seconds. */
import { CLEAR, terminal, writeErr } from './terminal.js';

const REDRAW_MS = 200;
const LOG_MS = 5_000;

/** @param describe returns the current line */
export async function withProgress<T>(describe: () => string, work: () => Promise<T>): Promise<T> {
  const { isTTY } = process.stderr;
  const draw = () => (isTTY ? writeErr(CLEAR + describe()) : terminal.note(describe()));
  const timer = setInterval(draw, isTTY ? REDRAW_MS : LOG_MS);
  try {
    return await work();
  } finally {
    clearInterval(timer);
    clearProgress();
  }
}

/** Call it before printing during the step. The line is drawn again by itself. */
export function clearProgress(): void {
  if (process.stderr.isTTY) writeErr(CLEAR);
}

export const megabytes = (bytes: number): string => `${(bytes / 1_000_000).toFixed(1)} MB`;
