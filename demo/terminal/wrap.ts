/**
 * Breaks a text at its spaces, but not before `ms`. Only a long word, such as a path, can exceed `columns`.
 * @param prefix starts the first line, and indents the others
 */
export function wrap(prefix: string, text: string, columns: number): string[] {
  const lines: string[] = [];
  for (const word of text.split(/ (?!ms\b)/)) {
    const last = lines.at(-1);
    if (last !== undefined && prefix.length + last.length + 1 + word.length <= columns) {
      lines[lines.length - 1] = `${last} ${word}`;
    } else {
      lines.push(word);
    }
  }
  const indent = ' '.repeat(prefix.length);
  return lines.map((line, index) => (index === 0 ? prefix : indent) + line);
}
