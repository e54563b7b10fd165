/** Reads single keys from a terminal. */
import type { ReadStream } from 'node:tty';

/** In raw mode, Ctrl-C and Ctrl-D arrive as ordinary input. */
export const QUIT_KEYS: readonly string[] = ['q', '\x03', '\x04'];

/** @returns a function that stops reading */
export function readKeys(input: ReadStream, onKey: (key: string) => void): () => void {
  const onInput = (text: string) => {
    for (const key of text) onKey(key);
  };
  input.setRawMode(true);
  input.setEncoding('utf8').on('data', onInput).resume();
  return () => {
    input.off('data', onInput).pause();
    input.setRawMode(false);
  };
}
