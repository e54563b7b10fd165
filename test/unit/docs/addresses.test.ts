/**
 * An alarm links to its `runbook` option followed by its own name, so a deployed one can lead to the runbook's address in
 * release 0.2, or in 0.3 and 0.4. `addresses.json` has those pages, with the anchors that must keep working.
 */
import { expect, test } from 'vitest';
import { anchorsOf, linksOf, read } from '../../support/markdown.js';

const ADDRESSES: Record<string, string[]> = JSON.parse(read('test/unit/docs/addresses.json'));

test.each(Object.entries(ADDRESSES))('%s keeps its anchors', (page, anchors) => {
  expect(anchorsOf(page)).toEqual(expect.arrayContaining(anchors));
});

// links.test.ts checks that these links lead to real pages and headings.
test.each(Object.keys(ADDRESSES))('%s leads from each alarm to its own heading', (page) => {
  const alarms = read(page).match(/(?<=^## )[a-z]\w*$/gm)!;
  const targets = linksOf(page).filter(({ target }) => target.endsWith('/alarms.md'));
  const anchors = targets.map(({ anchor }) => anchor);
  expect(alarms.filter((alarm) => !anchors.includes(alarm.toLowerCase()))).toEqual([]);
});
