/**
 * Earlier releases print addresses of the manual in their messages and help texts, and users put them into the `runbook`
 * option of their alarms. `addresses.json` has each such page, with the anchors that must keep working.
 */
import { expect, test } from 'vitest';
import { anchorsOf, isPointer, linksOf, read } from '../../support/markdown.js';

const ADDRESSES: Record<string, string[]> = JSON.parse(read('test/unit/docs/addresses.json'));

test.each(Object.entries(ADDRESSES))('%s keeps its anchors', (page, anchors) => {
  expect(anchorsOf(page)).toEqual(expect.arrayContaining(anchors));
});

// links.test.ts checks that these links lead to real pages and headings.
test.each(Object.keys(ADDRESSES).filter(isPointer))('each heading of the pointer %s has a link', (page) => {
  const sections = read(page).split(/^(?=#)/m);
  expect(sections.filter((section) => !section.includes(']('))).toEqual([]);
});

test.each(['docs/operating.md', 'docs/operating/runbook.md'])('%s leads from each alarm to its own heading', (page) => {
  const alarms = read(page).match(/(?<=^## )[a-z]\w*$/gm)!;
  const targets = linksOf(page).filter(({ target }) => target.endsWith('/alarms.md'));
  const anchors = targets.map(({ anchor }) => anchor);
  expect(alarms.filter((alarm) => !anchors.includes(alarm.toLowerCase()))).toEqual([]);
});
