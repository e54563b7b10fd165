/** Users know releases by their numbers. Only one table maps them to commits. */
import { expect, test } from 'vitest';
import { releases } from '../../compat/snapshots.js';
import { filesIn, PAGES, read } from '../../support/markdown.js';

const PAGE = 'docs/reference/compatibility.md';
const ROW = /^\| (\d+\.\d+(?:\.\d+)?) \| `([0-9a-f]{7,})` \|$/gm;

test('the table has the commit of each recorded release', () => {
  expect([...read(PAGE).matchAll(ROW)].map(([, , commit]) => commit).sort()).toEqual([...releases()].sort());
});

test('no other page, example, help text or message names the commit of a release', () => {
  const sources = ['lib', 'demo', 'lambda', 'bin', 'scripts', 'entries', 'examples'].flatMap(filesIn);
  const commit = new RegExp(
    releases()
      .map((release) => release.slice(0, 7))
      .join('|'),
  );
  const textOf = (file: string) => (file === PAGE ? read(file).replace(ROW, '') : read(file));
  expect([...new Set([...PAGES, ...sources])].filter((file) => commit.test(textOf(file)))).toEqual([]);
});

test("the changelog begins with the package's version", () => {
  expect(/^## (\d.*)$/m.exec(read('CHANGELOG.md'))?.[1]).toBe(JSON.parse(read('package.json')).version);
});

test('no page, help text or stack output lets npx download the package of that name', () => {
  const files = [...PAGES, ...['lib', 'demo', 'examples'].flatMap(filesIn)];
  expect(files.filter((file) => /npx (tenure|\$\{)/.test(read(file)))).toEqual([]);
});
