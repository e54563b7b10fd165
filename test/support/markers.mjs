/**
 * Finds parts of the manual by markers, so that pages can move and be reworded. A marker is a comment
 * `<!-- test: NAME -->`, with an optional note in parentheses after the name, and occurs once in all pages.
 * The test runner uses this module before anything is installed, so it is plain JavaScript.
 */
import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

const ROOT = fileURLToPath(new URL('../..', import.meta.url));
const MARKER = /<!-- test: ([a-z\d-]+)(?: \(.*?\))? -->/g;
const NOT_PAGES = ['node_modules', 'dist', 'cdk.out', 'site'];

/** @param {string} root @param {string} folder @returns {string[]} */
function pagesIn(root, folder) {
  if (!existsSync(join(root, folder))) return [];
  return readdirSync(join(root, folder), { withFileTypes: true }).flatMap((entry) => {
    const path = `${folder}/${entry.name}`;
    if (entry.isDirectory()) return NOT_PAGES.includes(entry.name) ? [] : pagesIn(root, path);
    return path.endsWith('.md') ? [path] : [];
  });
}

/** The README, the manual and the examples' pages. */
export const readPages = (root = ROOT) =>
  ['README.md', ...pagesIn(root, 'docs'), ...pagesIn(root, 'examples')]
    .filter((page) => existsSync(join(root, page)))
    .map((page) => ({ page, text: readFileSync(join(root, page), 'utf8') }));

/** Each marker, with its page and the position at which it ends. */
const markersIn = (root = ROOT) =>
  readPages(root).flatMap(({ page, text }) =>
    [...text.matchAll(MARKER)].map((match) => ({ name: match[1], page, text, at: match.index + match[0].length })),
  );

/** @param {string} name */
function find(name) {
  const found = markersIn().filter((marker) => marker.name === name);
  if (found.length === 1) return found[0];
  const places = found.map(({ page }) => page).join(' and ') || 'no page';
  throw new Error(`Expected the marker <!-- test: ${name} --> once in the manual, but found it in ${places}.`);
}

/** The path of a marker's page, from the repository's root. @param {string} name */
export const pageOf = (name) => find(name).page;

/** The paths of the pages that have a marker whose name begins with `prefix`. @param {string} prefix */
export const pagesWith = (prefix, root = ROOT) => [
  ...new Set(markersIn(root).flatMap(({ name, page }) => (name.startsWith(prefix) ? [page] : []))),
];

/** The text from a marker to `<!-- end: NAME -->`, or to the end of its page. @param {string} name */
export function sectionOf(name) {
  const { text, at } = find(name);
  return text.slice(at).split(`<!-- end: ${name} -->`)[0];
}

/**
 * Matches what follows a marker, after any other comments.
 * @param {string} name @param {RegExp} pattern @param {string} what
 */
function matchAt(name, pattern, what) {
  const { page, text, at } = find(name);
  const start = at + /^(?:\s*<!--.*?-->)*\s*/.exec(text.slice(at))[0].length;
  const match = pattern.exec(text.slice(start));
  if (match === null) throw new Error(`Expected ${what} after the marker <!-- test: ${name} --> in ${page}.`);
  return { page, text, start, match };
}

/** The content of the code block or code span that follows a marker. @param {string} name @returns {string} */
export function codeAt(name) {
  const { match } = matchAt(name, /^(?:```.*\n([\s\S]*?\n) *```|`([^`\n]+)`)/, 'a code block or a code span');
  return match[1] ?? match[2];
}

/** @param {string} name */
const matchTable = (name) => matchAt(name, /^\|.*(?:\n\|.*)+/, 'a table');

/** The table that follows a marker. @param {string} name */
export const tableAt = (name) => matchTable(name).match[0];

/** The cells of a table's row, after the cell that holds the marker. @param {string} name */
export function cellsAfter(name) {
  const { page, text, at } = find(name);
  const cells = text.slice(at).split('\n', 1)[0].split('|').slice(1, -1);
  if (cells.length === 0) throw new Error(`Expected the marker <!-- test: ${name} --> in a table's row in ${page}.`);
  return cells.map((cell) => cell.trim());
}

/** Replaces the table that follows a marker. @param {string} name @param {string} table */
export function writeTableAt(name, table) {
  const { page, text, start, match } = matchTable(name);
  writeFileSync(join(ROOT, page), text.slice(0, start) + table + text.slice(start + match[0].length));
}

/** Replaces the text between a marker and its end. @param {string} name @param {string} markdown */
export function writeSection(name, markdown) {
  const { page, text, at } = find(name);
  const end = text.indexOf(`<!-- end: ${name} -->`, at);
  if (end < 0) throw new Error(`Expected <!-- end: ${name} --> after the generated section in ${page}.`);
  writeFileSync(join(ROOT, page), `${text.slice(0, at)}\n\n${markdown.trim()}\n\n${text.slice(end)}`);
}
