/** Every code block in the docs is a `#region` of an example, and the integration tests run the examples. */
import { expect, test } from 'vitest';
import { filesIn, PAGES, read } from '../../support/markdown.js';
import { codeAt } from '../../support/markers.mjs';

function dedent(text: string): string {
  const lines = text.replace(/^\n+|\s+$/g, '').split('\n');
  const indents = lines.filter((line) => line.trim() !== '').map((line) => line.length - line.trimStart().length);
  return lines.map((line) => line.slice(Math.min(...indents))).join('\n');
}

const blocksIn = (path: string, pattern: RegExp) => [...read(path).matchAll(pattern)].map(([, body]) => dedent(body!));

const regions = filesIn('examples')
  .filter((path) => path.endsWith('.ts'))
  .flatMap((path) => blocksIn(path, /\/\/ #region \S+\n([\s\S]*?)\n\s*\/\/ #endregion/g));

// The API pages show code from docstrings, which reference.test.ts compiles.
test.each(PAGES)('%s', (page) => {
  expect(blocksIn(page, /```[jt]s\n([\s\S]*?)```/g).filter((block) => !regions.includes(block))).toEqual([]);
});

test('the manual shows the program of the sidecar example', () => {
  // The example also runs without pip.
  const installed = read('examples/sidecar/reporter.py').replace(/^(import sys|sys\.path\..*)\n/gm, '');
  expect(codeAt('sidecar-program')).toContain(installed);
});

test('no page kills a sample process id, which on another machine is some other program', () => {
  const kills = PAGES.flatMap((page) => read(page).match(/^ *kill (-\w+ )?\d.*/gm) ?? []);
  expect(kills).toEqual([]);
});
