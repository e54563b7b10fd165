/** Parts of the command lines that are printed for the user to paste. */
import type { SharedOptions } from '../connection.js';

/** Quotes one argument for a shell or `xargs`. */
export const quoted = (text: string): string =>
  /^[\w./:@%+-]+$/.test(text) ? text : `'${text.replaceAll("'", "'\\''")}'`;

/** The flags that have chosen the table, each after a space. Without them, a pasted command could change another. */
export const tableFlags = (options: SharedOptions): string =>
  (['table', 'profile', 'region', 'endpoint'] as const)
    .map((name) => (options[name] === undefined ? '' : ` --${name} ${quoted(options[name])}`))
    .join('');
