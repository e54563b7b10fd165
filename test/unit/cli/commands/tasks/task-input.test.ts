/** The tasks that `tenure submit` reads from a file or an argument. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test, vi } from 'vitest';
import { type InputFlags, readTasks } from '../../../../../lib/cli/commands/tasks/task-input.js';

const folder = mkdtempSync(join(tmpdir(), 'tenure-tasks-'));
afterAll(() => rmSync(folder, { recursive: true }));

async function read(content: string | Buffer, flags: InputFlags = {}, name = 'tasks.jsonl') {
  const file = join(folder, name);
  writeFileSync(file, content);
  const warnings: string[] = [];
  const tasks = await readTasks(undefined, { file, ...flags }, (message) => warnings.push(message));
  return { tasks: tasks.map(({ key, json }) => [key, json]), warnings };
}

const ANN = '{"id":1234567890123456789,"name":"Müller","sum":1.0}';
const BOB = '{"id": "b 2", "order": {"id": 7}}';

test.each([
  ['a clean file', `${ANN}\n${BOB}\n`],
  ['no final line feed', `${ANN}\n${BOB}`],
  ['blank lines and indentation', `\n  ${ANN} \n \t\n\n${BOB}\n\n`],
  ['a file from PowerShell', Buffer.from(`\ufeff\r\n${ANN}\r\n${BOB}\r\n\r\n`, 'utf16le')],
])('%s: the keys count tasks, and the payloads keep their text', async (_, content) => {
  expect(await read(content, { key: 'k' })).toEqual({
    tasks: [
      ['k-1', ANN],
      ['k-2', BOB],
    ],
    warnings: [],
  });
});

test('--key-field takes the key from the payload, after the prefix of --key', async () => {
  const keys = async (content: string, flags: InputFlags) => (await read(content, flags)).tasks.map(([key]) => key);
  expect(await keys(`${ANN}\n${BOB}`, { keyField: 'id' })).toEqual(['1234567890123456789', 'b 2']);
  expect(await keys(`${BOB}\n${BOB}`, { keyField: 'order.id', key: 'k' })).toEqual(['k-7', 'k-7']);
  expect(await readTasks(BOB, { keyField: 'id' }, () => {})).toMatchObject([{ key: 'b 2' }]);
});

test.each<[string, string | Buffer, RegExp, InputFlags?]>([
  ['Windows-1252', Buffer.from(`1\n${ANN}`, 'latin1'), /not valid UTF-8.*Windows-1252/],
  ['a pretty-printed array', `[\n  ${ANN},\n  ${BOB}\n]\n`, /array on several lines.*one JSON value per line/],
  ['an array that starts on its first line', `[${ANN}\n,${BOB}]`, /array on several lines/],
  ['pretty-printed objects', '{\n  "a": 1\n}\n{\n  "a": 2\n}\n', /object on several lines/],
  ['trailing commas', `${ANN},\n${BOB}`, /Line 1 .*Remove the comma/],
  ['CSV', 'id,name\n1,Ann\n', /CSV.*one JSON value per line/],
  ['CSV with semicolons', '"id";"name"\r\n1;"Ann"\r\n', /CSV/],
  ['a comment', `// exported, today\n${ANN}`, /Line 1 .*Remove comments/],
  ['a Markdown fence', `\`\`\`jsonl\n${ANN}`, /Markdown fences/],
  ['NaN', '{"sum":NaN}', /Line 1 must be JSON.*NaN/],
  ['plain text', 'ann\nbob\n', /needs double quotes/],
  ['a cut-off file', `${ANN}\n\n{"id":`, /Line 3 must be JSON/],
  ['a large payload', `1\n"${'x'.repeat(8_191)}"`, /Line 2 takes 8193 bytes/],
  ['a key that gets too long', '1\n'.repeat(10), /Line 10: `key` must be/, { key: 'k'.repeat(254) }],
  ['a missing field', `${ANN}\n[1]`, /Line 2 has no field "id"/, { keyField: 'id' }],
  ['a null field', '{"id":null}', /a number or a non-empty string, but is null/, { keyField: 'id' }],
  ['one key for two payloads', '{"id":1,"a":1}\n{"id":"1"}', /Lines 1 and 2 have the same key "1"/, { keyField: 'id' }],
  ['a missing file', '', /does not exist\. Expected JSON Lines/, { file: join(folder, 'none') }],
])('%s is refused with the cause', async (_, content, cause, flags) => {
  const error = await read(content, flags).catch((error) => error);
  expect(error).toMatchObject({ exitCode: 2, message: expect.stringMatching(cause) });
  expect(error.message).toMatch(/Nothing was submitted\.$/);
});

const MANY = ',{"a":1}'.repeat(140_000);

test.each([
  ['on one line', `[1${MANY}]`, /Line 1 takes 1120003 bytes.*An array is one task/],
  ['on several lines', `[1\n${MANY}]`, /array on several lines/],
])('an array of over 1 MiB %s is refused without being parsed', async (_, content, message) => {
  using parse = vi.spyOn(JSON, 'parse');
  await expect(read(content)).rejects.toMatchObject({ exitCode: 2, message: expect.stringMatching(message) });
  expect(parse.mock.calls.filter(([text]) => text.length > 2 ** 20)).toHaveLength(0);
});

test('a line of over 1 MiB is accepted if it fits without its spaces and escapes', async () => {
  const { tasks } = await read(`[${' '.repeat(2 ** 20)}"${'\\u0041'.repeat(8_188)}"]`);
  expect(tasks).toEqual([[undefined, `["${'A'.repeat(8_188)}"]`]]);
});

test('a payload of over 1 MiB that has one task per line gets the advice to use --file', async () => {
  await expect(readTasks('{"a":1}\n'.repeat(140_000), {}, () => {})).rejects.toThrow('use --file');
});

test('a file that may be a mistake is read with a warning', async () => {
  expect(await read('\ufeff\r\n')).toEqual({ tasks: [], warnings: [expect.stringMatching(/is empty.*per line/)] });
  expect((await read(`[${ANN},${BOB}]`, {}, 'batch')).warnings).toEqual([expect.stringContaining('which is one task')]);
});

test.each([
  ['ids.csv', '"id"\n"7"\n', /first line may be a header.*\*\.jsonl/],
  ['IDS.TSV', '"id"\r\n7\r\n', /first line may be a header/],
  ['orders.json', `[${ANN},${BOB}]\n`, /single array.*jq -c.*\*\.jsonl/],
  ['ids.json', '[17, 18]\n', /single array/],
])('%s is refused if its name says that its lines are not the tasks', async (name, content, message) => {
  await expect(read(content, {}, name)).rejects.toMatchObject({ exitCode: 2, message: expect.stringMatching(message) });
});

test.each([
  ['ids.csv', '17\n18\n', 2],
  ['sum.jsonl', '[1, 2, 3]\n', 1],
  ['batches.json', `[${ANN}]\n[${BOB}]\n`, 2],
  ['batch.jsonl', `[${ANN},${BOB}]\n`, 1],
])('%s is read if its lines can only be the tasks', async (name, content, length) => {
  expect(await read(content, {}, name)).toMatchObject({ tasks: { length }, warnings: [] });
});

test('an argument on several lines becomes one line, and one in another encoding is refused', async () => {
  expect(await readTasks('{\n  "a": 1.0\n}\n', {}, () => {})).toMatchObject([{ json: '{"a":1.0}' }]);
  await expect(readTasks('"M\ufffdller"', {}, () => {})).rejects.toThrow('not valid UTF-8');
});
