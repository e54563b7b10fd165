/** Tests find the manual's parts by markers, so that its pages can move. */
import { expect, test } from 'vitest';
import { filesIn, read } from '../../support/markdown.js';
import { codeAt, pageOf, readPages } from '../../support/markers.mjs';

const PAGE_PATH = /\bdocs\/[\w/${}-]+\.md\b/g;
/** The index, and the pages that `npm run reference` writes. */
const FIXED = /^docs\/(README|reference\/(cli|constructs|election|jobs|locks|pools))\.md$/;
/** The addresses that releases cite, and the runner's tests. */
const EXEMPT = ['test/unit/docs/links.test.ts', 'test/unit/runner/runs.test.ts'];

test('no test or benchmark names the path of a page', () => {
  const files = ['test', 'bench'].flatMap(filesIn).filter((file) => /\.(ts|mjs)$/.test(file) && !EXEMPT.includes(file));
  const named = files.flatMap((file) =>
    (read(file).match(PAGE_PATH) ?? []).filter((path) => !FIXED.test(path)).map((path) => `${file} -> ${path}`),
  );
  expect(named, 'find the text by a marker: see test/support/markers.mjs').toEqual([]);
});

test('each marker occurs once, and each end follows its marker on the same page', () => {
  const seen: string[] = [];
  for (const { page, text } of readPages()) {
    const open = new Set<string>();
    for (const [comment, kind, name] of text.matchAll(/<!-- (test|end): (\S+).*?-->/g)) {
      if (kind === 'end') expect(open.delete(name!), `${comment} in ${page}`).toBe(true);
      else {
        expect(seen, `${comment} in ${page}`).not.toContain(name);
        seen.push(name!);
        open.add(name!);
      }
    }
  }
});

test('a marker that is missing or misplaced is named in the error', () => {
  expect(() => pageOf('no-such-marker')).toThrow(/no-such-marker.*no page/);
  expect(() => codeAt('releases')).toThrow(/a code block.*releases/);
});
