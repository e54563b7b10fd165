/** Command lines that are printed for the user to paste. */

/** Quotes one argument for a shell or `xargs`. */
export const quoted = (text: string): string =>
  /^[\w./:@%+-]+$/.test(text) ? text : `'${text.replaceAll("'", "'\\''")}'`;

/** @param flags each after a space */
export function commandWith(command: string, args: readonly string[], flags: string): string {
  const allArgs = args.map((arg) => ` ${quoted(arg)}`).join('');
  const looksLikeFlag = args.some((arg) => arg.startsWith('-'));
  return looksLikeFlag ? `tenure ${command}${flags} --${allArgs}` : `tenure ${command}${allArgs}${flags}`;
}
