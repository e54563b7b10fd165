/**
 * Text of others, made safe to show. Whatever a record, a roster, a queue, a request, the environment or a file holds may
 * have been written to deceive: escape sequences that a terminal obeys, line feeds that forge a line of a log, marks that
 * turn the order of letters around, characters without width. Everything that is shown or logged passes through here.
 */

/**
 * What a reader cannot see, or a terminal obeys: control characters (C0, DEL, C1), marks of direction and other format
 * characters, separators of lines, halves of surrogate pairs, what Unicode has not assigned, and all that it lets a font
 * leave out.
 */
const UNSEEN = /[\p{C}\p{Zl}\p{Zp}\p{Default_Ignorable_Code_Point}]/u;
const EACH_UNSEEN = new RegExp(UNSEEN, 'gu');

/** No name, id or reason is longer; a value that a leader proclaims may be. */
const MOST_CHARS = 300;

/** What {@link isPlain} asks of a text, for messages. */
export const PLAINLY = 'without control characters, and without characters that cannot be seen or turn the text around';

/** True for text that shows all that it holds: what names, ids and reasons must be made of. */
export const isPlain = (text: string): boolean => !UNSEEN.test(text);

/**
 * The text with each character that cannot be seen written as JSON writes it, `\u001b`. So JSON that passes through here is
 * the same JSON, and says the same.
 */
export function visible(text: string): string {
  return text.replace(EACH_UNSEEN, (character) =>
    Array.from(
      { length: character.length },
      (_, at) => `\\u${character.charCodeAt(at).toString(16).padStart(4, '0')}`,
    ).join(''),
  );
}

/** The beginning of a text, never with half of a character at its end. */
export const beginning = (text: string, most: number): string => text.slice(0, most).replace(/[\ud800-\udbff]$/, '');

/**
 * One line that is safe to show: {@link visible}, and cut where it is too long.
 * @param most how many characters are kept, with the three dots that say so
 */
export function plainText(text: string, most = MOST_CHARS): string {
  const shown = visible(text.slice(0, most + 1)); // what is not shown need not be read
  return shown.length > most ? `${beginning(shown, most - 3)}...` : shown;
}
