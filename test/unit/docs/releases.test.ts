/** Users know releases by their numbers. Only one table maps them to commits. */
import { expect, test } from 'vitest';
import { commitOf, RELEASE_ROW, RELEASES, RELEASES_PAGE } from '../../compat/release-table.js';
import { releases } from '../../compat/snapshots.js';
import { filesIn, PAGES, read } from '../../support/markdown.js';

test('the table has the commit of each recorded release', () => {
  expect(RELEASES.map(commitOf).sort()).toEqual([...releases()].sort());
});

test('the table is in the order of the numbers, in which 0.10 follows 0.9', () => {
  expect(RELEASES).toEqual(RELEASES.toSorted(new Intl.Collator('en', { numeric: true }).compare));
});

test('no other page, example, test, help text or message names the commit of a release', () => {
  const sources = ['lib', 'demo', 'lambda', 'bin', 'scripts', 'entries', 'examples'].flatMap(filesIn);
  const tests = filesIn('test').filter((file) => /\.(ts|mjs)$/.test(file));
  const commit = new RegExp(
    releases()
      .map((release) => release.slice(0, 7))
      .join('|'),
  );
  const textOf = (file: string) => (file === RELEASES_PAGE ? read(file).replace(RELEASE_ROW, '') : read(file));
  expect([...new Set([...PAGES, ...sources, ...tests])].filter((file) => commit.test(textOf(file)))).toEqual([]);
});

test("the changelog begins with the package's version", () => {
  expect(/^## (\d.*)$/m.exec(read('CHANGELOG.md'))?.[1]).toBe(JSON.parse(read('package.json')).version);
});

test('no page, help text or stack output lets npx download the package of that name', () => {
  const files = [...PAGES, ...['lib', 'demo', 'examples'].flatMap(filesIn)];
  expect(files.filter((file) => /npx (tenure|\$\{)/.test(read(file)))).toEqual([]);
});
