/**
 * The stored keys of a `Once` keep their meaning in every later build. `stored/once-table.json` is what
 * `recordOnceTable()` returned for the first build that had it. Never write it again: each release adds a snapshot.
 */
import { describe, expect, test } from 'vitest';
import { Once } from '../../lib/recipes/index.js';
import { ignoreStalls } from '../support/ignore-stalls.js';
import { freshTable } from '../support/table.js';
import { ROOT, readJson } from './builds.js';
import { hasSnapshot, readSnapshot, releases } from './snapshots.js';
import { VALUE } from './stored/deployment.js';
import { ONCE_INPUT } from './stored/once-table.js';
import { loadTable, type TableDump } from './stored/tables.js';

ignoreStalls();

const RECORDINGS: [string, TableDump][] = [
  ['the first build', readJson(ROOT, 'test/compat/stored/once-table.json')],
  ...releases()
    .filter((release) => hasSnapshot(release, 'once-table'))
    .map((release): [string, TableDump] => [`release ${release}`, readSnapshot(release, 'once-table')]),
];

describe.each(RECORDINGS)('the table of %s', (_, dump) => {
  test('each key answers as it did, and refuses another input unless it is free', async () => {
    const { client, tableName } = await freshTable();
    await loadTable(client, { ...dump, definition: { ...dump.definition, TableName: tableName } });
    const answer = (key: string, input: unknown) =>
      new Once({ name: 'charges', key, tableName, client })
        .run(() => 'ran', { input, safeToRepeat: false })
        .catch(({ code }) => code);
    const expected = {
      done: VALUE,
      empty: undefined,
      resolved: VALUE,
      unstored: 'RecordTooLarge',
      unknown: 'OutcomeUnknown',
      crashed: 'OutcomeUnknown',
    };
    for (const [key, value] of Object.entries(expected))
      expect([await answer(key, ONCE_INPUT), await answer(key, 'other')], key).toEqual([value, 'InputMismatch']);
    expect(await answer('free', 'other')).toBe('ran');
  });
});
