/** PostgreSQL runs all statements of one string in a row, so no check of the fence can come between them. */

/** A line comment, a string, a quoted name, a dollar quote, a word, or the start of an escape string or a comment. */
const TOKEN =
  /--[^\n\r]*|e'|'[^']*'?|"[^"]*"?|(\$(?:[a-z_\x80-\uffff][\w\x80-\uffff]*)?\$).*?(?:\1|$)|[\w\x80-\uffff][\w$\x80-\uffff]*|\/\*|\S/gis;

const ENDS = /^(?:(?:commit|end|abort|rollback)\b(?! (?:work |transaction )?to\b)|prepare transaction ')/;
const COMMITS = /^(?:commit|end|prepare)\b/;
const BEGINS = /^(?:begin|start)\b/;
const ROUTINE = /^create (?:or replace )?(?:function|procedure)\b/;
/** The longest of these patterns has this many words. */
const HEAD_WORDS = 5;

/**
 * Whether the string would commit anything that follows the end of the fenced transaction. A transaction that it
 * begins and leaves open is checked afterwards.
 */
export function commitsUnfenced(text: string): boolean {
  let place: 'fenced' | 'outside' | 'unchecked' = 'fenced';
  for (const head of statementHeads(text)) {
    if (ENDS.test(head)) {
      if (place === 'unchecked' && COMMITS.test(head)) return true;
      place = head.endsWith(' and chain') ? 'unchecked' : 'outside';
    } else if (place === 'outside') {
      if (!BEGINS.test(head)) return true;
      place = 'unchecked';
    }
  }
  return false;
}

/** The first words of each statement, in lower case. */
function* statementHeads(text: string): Generator<string> {
  let words: string[] = [];
  let previous = '';
  /** Set in a routine's `BEGIN ATOMIC` body, whose semicolons end no statement. An END follows the last one. */
  let isInBody = false;
  for (const token of tokensOf(text)) {
    if (token === 'atomic' && previous === 'begin' && ROUTINE.test(words.join(' '))) isInBody = true;
    if (token === 'end' && (previous === ';' || previous === 'atomic')) isInBody = false;
    previous = token;
    if (token === ';' && !isInBody) {
      if (words.length > 0) yield words.join(' ');
      words = [];
    } else if (words.length < HEAD_WORDS) words.push(token);
  }
  if (words.length > 0) yield words.join(' ');
}

function* tokensOf(text: string): Generator<string> {
  const pattern = new RegExp(TOKEN);
  for (let match = pattern.exec(text); match !== null; match = pattern.exec(text)) {
    const [token] = match;
    if (token === '/*') pattern.lastIndex = endOfComment(text, pattern.lastIndex);
    else if (!token.startsWith('--')) yield token.slice(0, 16).toLowerCase();
    if (token === "e'" || token === "E'") pattern.lastIndex = endOfEscapeString(text, pattern.lastIndex);
  }
}

/** One pattern for the whole string would need stack space for each escape. */
function endOfEscapeString(text: string, from: number): number {
  const marks = /\\.|''?/gs;
  marks.lastIndex = from;
  for (let mark = marks.exec(text); mark !== null; mark = marks.exec(text)) {
    if (mark[0] === "'") return marks.lastIndex;
  }
  return text.length;
}

/** Comments nest. */
function endOfComment(text: string, from: number): number {
  const marks = /\/\*|\*\//g;
  marks.lastIndex = from;
  for (let depth = 1; depth > 0;) {
    const mark = marks.exec(text);
    if (mark === null) return text.length;
    depth += mark[0] === '/*' ? 1 : -1;
  }
  return marks.lastIndex;
}
