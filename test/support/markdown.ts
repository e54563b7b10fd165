/** Reads the repository's Markdown files, for the tests that compare them with the code. */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

export const ROOT = fileURLToPath(new URL('../..', import.meta.url));

export const read = (path: string): string => readFileSync(join(ROOT, path), 'utf8');

/** The files below a folder, as paths from the repository's root, without dependencies and build output. */
export const filesIn = (folder: string): string[] =>
  readdirSync(join(ROOT, folder), { withFileTypes: true })
    .filter(({ name }) => name !== 'node_modules' && name !== 'dist')
    .flatMap((entry) => (entry.isDirectory() ? filesIn(join(folder, entry.name)) : [join(folder, entry.name)]));

/** The Markdown files that ship in the package. The site's own pages use its routes as links, and its build checks them. */
export const PAGES = [
  ...readdirSync(ROOT),
  ...filesIn('docs'),
  ...filesIn('examples'),
  'clients/python/README.md',
].filter((path) => path.endsWith('.md') && !path.startsWith('docs/site/'));

const withoutCodeBlocks = (markdown: string) => markdown.replace(/^ *```[\s\S]*?^ *```$/gm, '');

/** A page's relative links and images. `target` is a path from the repository's root. */
export const linksOf = (page: string): { target: string; anchor?: string }[] =>
  [...withoutCodeBlocks(read(page)).matchAll(/(?:\]\(|src(?:set)?=")(?![a-z]+:)([^)"#\s]*)(?:#([^)"]+))?[)"]/g)].map(
    ([, path, anchor]) => ({ target: path ? join(page, '..', path) : page, anchor }),
  );

/** The anchors that GitHub generates for a page's headings. */
export const anchorsOf = (page: string): string[] =>
  [...withoutCodeBlocks(read(page)).matchAll(/^#+ (.*)$/gm)].map(([, heading]) =>
    heading!
      .toLowerCase()
      .replace(/[^\p{L}\p{N} _-]/gu, '')
      .replaceAll(' ', '-'),
  );

/** The code spans in the first column of the tables in a text. */
export const firstColumn = (markdown: string): string[] =>
  [...markdown.matchAll(/^\| (.*?) \|/gm)].flatMap(([, cell]) => cell!.match(/(?<=`)\w+(?=`)/g) ?? []);

/** The shell blocks of a text. */
export const commandsIn = (markdown: string): string[] =>
  [...markdown.matchAll(/^ *```sh\n([\s\S]*?)^ *```$/gm)].map(([, block]) => block!);
