/**
 * Escaping of untrusted text. Records, queues, requests, files and the environment may contain terminal escape
 * sequences, line feeds that forge log lines, bidirectional overrides or zero-width characters. All text that is shown
 * or logged passes through here.
 */

/** Enough for any name, id or reason. A proclaimed value may be longer. */
const MAX_CHARS = 300;

/** The rule of {@link isPlain}, for error messages. */
export const PLAIN_TEXT_RULE =
  'without control characters, and without invisible or bidirectional formatting characters';

/** Whether the text has no invisible characters, as required of names, ids and reasons. */
export const isPlain = (text: string): boolean => escapeInvisible(text) === text;

/**
 * Escapes invisible characters as JSON does (`\u001b`), so JSON input remains equivalent JSON. They are controls (C0,
 * DEL, C1), bidirectional and other format characters, line separators, lone surrogates, and unassigned or
 * default-ignorable code points.
 *
 * The console serves this function's source to its pages, so it must not refer to anything else in this module.
 */
export function escapeInvisible(text: string): string {
  return text.replace(/[\p{C}\p{Zl}\p{Zp}\p{Default_Ignorable_Code_Point}]/gu, (character) =>
    Array.from(
      { length: character.length },
      (_, at) => `\\u${character.charCodeAt(at).toString(16).padStart(4, '0')}`,
    ).join(''),
  );
}

/** Truncates text without splitting a surrogate pair. */
export const truncateText = (text: string, max: number): string => text.slice(0, max).replace(/[\ud800-\udbff]$/, '');

/**
 * Escapes text with {@link escapeInvisible} and truncates it to one short line.
 * @param max the maximum length, including the ellipsis
 */
export function plainText(text: string, max = MAX_CHARS): string {
  const shown = escapeInvisible(text.slice(0, max + 1)); // no need to escape the part that is cut off
  return shown.length > max ? `${truncateText(shown, max - 3)}...` : shown;
}
