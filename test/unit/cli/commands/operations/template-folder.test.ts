/** `tenure template` replaces its own files, and no others. */
import { mkdtempSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { writeFolder } from '../../../../../lib/cli/commands/operations/template/folder.js';

const NEXT = { 'main.tf': 'two\n', 'outputs.tf': 'new\n' };

/** The folder of an earlier release, in which the user has then saved `edits`. */
function folderWith(edits) {
  const folder = join(mkdtempSync(join(tmpdir(), 'template-')), 'modules', 'locks');
  const write = (files, template = 'locks') =>
    writeFolder(folder, template, new Map(Object.entries(files).map(([name, text]) => [name, Buffer.from(text)])));
  write({ 'main.tf': 'one\n', 'old.zip': 'code' });
  for (const [name, text] of Object.entries(edits)) writeFileSync(join(folder, name), text);
  const read = () =>
    Object.fromEntries(readdirSync(folder).map((name) => [name, readFileSync(join(folder, name), 'utf8')]));
  return { write, read };
}

test.each([
  ['a checkout on Windows', { 'main.tf': 'one\r\n' }],
  ['an interrupted upgrade', NEXT],
])("an upgrade after %s removes stale files, and keeps the user's", (_, edits) => {
  const { write, read } = folderWith({ ...edits, 'override.tf': 'mine' });
  write(NEXT);
  expect(read()).toEqual({
    ...NEXT,
    'override.tf': 'mine',
    '.gitignore': expect.any(String),
    '.tenure-template': expect.any(String),
  });
});

test.each([
  [{ 'outputs.tf': 'mine' }, 'locks', /outputs\.tf\. Move/],
  [{ 'main.tf': 'edited', 'old.zip': 'edited' }, 'locks', /main\.tf, old\.zip/],
  [{}, 'election', /holds the template "locks"/],
  [{ '.tenure-template': '<<<<<<< HEAD' }, 'locks', /is damaged/],
  [{ '.tenure-template': '{"template":"locks","files":{"../main.tf":""}}' }, 'locks', /is damaged/],
])('with %j, writing %s changes nothing', (edits, template, message) => {
  const { write, read } = folderWith(edits);
  const before = read();
  expect(() => write(NEXT, template)).toThrow(message);
  expect(read()).toEqual(before);
});

test.each([
  ['.terraform\n', expect.stringContaining('add the line `!*.zip`')],
  ['\ufeff!*.zip\r\n', undefined],
  ['!old.zip', undefined],
])("the user's .gitignore with %j stays, and does not stop an upgrade", (text, warning) => {
  const { write, read } = folderWith({ '.gitignore': text });
  expect(write({ ...NEXT, 'old.zip': 'new code' })).toEqual(warning);
  expect(read()).toMatchObject({ '.gitignore': text, 'old.zip': 'new code' });
});
