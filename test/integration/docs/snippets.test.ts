/** Every piece of code that the documents show is a region of an example, letter by letter; and the examples run. */
import { execFileSync } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { describe, expect, test } from 'vitest';

const read = (path: string) => readFileSync(new URL(`../../../${path}`, import.meta.url), 'utf8');
const dedent = (text: string) => {
  const lines = text.replace(/^\n+|\s+$/g, '').split('\n');
  const indents = lines.filter((line) => line.trim() !== '').map((line) => line.length - line.trimStart().length);
  const least = Math.min(...indents);
  return lines.map((line) => line.slice(least)).join('\n');
};

const regions = new Map(
  readdirSync(new URL('../../../examples', import.meta.url), { recursive: true, encoding: 'utf8' })
    .filter((file) => file.endsWith('.ts'))
    .flatMap((file) =>
      [...read(`examples/${file}`).matchAll(/\/\/ #region (\S+)\n([\s\S]*?)\n\s*\/\/ #endregion/g)].map(
        ([, name, body]) => [name!, dedent(body!)] as const,
      ),
    ),
);
/** Whatever a page refers to has to be there for those who have the package alone. */
const packed: string[] = JSON.parse(
  execFileSync('npm', ['pack', '--dry-run', '--json', '--ignore-scripts'], {
    cwd: fileURLToPath(new URL('../../..', import.meta.url)),
    encoding: 'utf8',
  }),
)[0].files.map(({ path }: { path: string }) => path);
/** As GitHub makes them. */
const anchorsOf = (text: string) =>
  [...text.matchAll(/^#+ (.*)$/gm)].map(([, heading]) =>
    heading!
      .toLowerCase()
      .replace(/[^\p{L}\p{N} _-]/gu, '')
      .replaceAll(' ', '-'),
  );
const within = (folder: string) =>
  readdirSync(new URL(`../../../${folder}`, import.meta.url)).map((file) => `${folder}/${file}`);
const documents = ['README.md', 'CONTRIBUTING.md', ...within('docs'), ...within('docs/reference')];

describe.each(documents.filter((path) => path.endsWith('.md')))('%s', (path) => {
  const text = read(path);

  // Of the reference, which shows code of docstrings, reference.test.ts compiles it.
  test.skipIf(path.startsWith('docs/reference/'))('shows code of the examples alone', () => {
    const shown = [...text.matchAll(/```[jt]s\n([\s\S]*?)```/g)].map(([, body]) => dedent(body!));
    for (const body of shown) expect([...regions.values()]).toContain(body);
  });

  test('links to files and shows pictures that the package has', () => {
    const links = text.matchAll(/(?:\]\(|src=")(?!https?:|#|mailto:)([^)"#\s]+)(?:#[^)]*)?[)"]/g);
    for (const [, target = ''] of links) {
      const full = join(dirname(path), target);
      const isPacked = packed.some((file) => file === full || file.startsWith(`${full}/`));
      expect(isPacked, `${path} -> ${target}`).toBe(true);
    }
  });

  test('links to headings that are there', () => {
    for (const [, target = '', anchor = ''] of text.matchAll(/\]\((?!https?:)([^)#\s]*)#([^)]+)\)/g)) {
      const base = path.includes('/') ? `${path.slice(0, path.lastIndexOf('/'))}/` : '';
      const there = target === '' ? text : read(`${base}${target}`);
      expect(anchorsOf(there), `${path} -> ${target}#${anchor}`).toContain(anchor);
    }
  });
});

test('docs/README.md lists every document', () => {
  const index = read('docs/README.md');
  const listed = within('docs').filter((path) => path.endsWith('.md') && path !== 'docs/README.md');
  for (const path of listed) expect(index).toContain(`](${path.replace('docs/', '')})`);
});
