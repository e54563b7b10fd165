/**
 * A stored pause and a stored removal hold in every later build. `stored/paused-table.json` is what `recordPausedTable()`
 * returned for the first build with the commands. Never write it again: each release adds a snapshot of its own.
 */
import { describe, expect, test } from 'vitest';
import { Election } from '../../lib/index.js';
import { tenure } from '../integration/cli/in-process.js';
import { ignoreStalls } from '../support/ignore-stalls.js';
import { freshTable } from '../support/table.js';
import { ROOT, readJson } from './builds.js';
import { hasSnapshot, readSnapshot, releases } from './snapshots.js';
import { CHECKPOINT } from './stored/deployment.js';
import { type PausedTable, WHY_PAUSED } from './stored/paused-table.js';
import { loadTable } from './stored/tables.js';

ignoreStalls();

const RECORDINGS: [string, PausedTable][] = [
  ['the first build', readJson(ROOT, 'test/compat/stored/paused-table.json')],
  ...releases()
    .filter((release) => hasSnapshot(release, 'paused-table'))
    .map((release): [string, PausedTable] => [`release ${release}`, readSnapshot(release, 'paused-table')]),
];

describe.each(RECORDINGS)('the table of %s', (_, { dump, pausedBy, terms }) => {
  async function restore(name: string) {
    const { client, tableName, endpoint } = await freshTable();
    await loadTable(client, { ...dump, definition: { ...dump.definition, TableName: tableName } });
    const run = (...args: string[]) => tenure(...args, '--table', tableName, '--endpoint', endpoint);
    const listed = async (): Promise<string[]> =>
      JSON.parse((await run('ls', '--json')).out).map(({ election }: { election: string }) => election);
    return { election: new Election({ name, tableName, client }), run, listed };
  }

  test('a pause holds and says who and why, and a resume continues with the next term and the checkpoint', async () => {
    const restored = await restore('paused');
    const { run } = restored;
    await using election = restored.election;
    expect(await election.tryRun(() => {})).toMatchObject({ led: false });
    expect(await election.leader()).toMatchObject({ term: terms.paused, reason: 'paused', previous: pausedBy });
    const { out } = await run('status', 'paused');
    const [who] = pausedBy.split(' ');
    for (const fact of ['paused by', who, WHY_PAUSED]) expect(out).toContain(fact);
    expect(await run('pause', 'paused')).toMatchObject({ code: 6 });

    expect(await run('resume', 'paused')).toMatchObject({ code: 0 });
    await using leadership = await election.campaign();
    expect([leadership.term, leadership.checkpoint.value]).toEqual([terms.paused + 1, CHECKPOINT]);
  });

  test('a removed election is not listed until its next term, which has the checkpoint', async () => {
    const restored = await restore('removed');
    const { listed } = restored;
    await using election = restored.election;
    expect(await listed()).toEqual(['paused']);
    await using leadership = await election.campaign();
    expect([leadership.term, leadership.checkpoint.value]).toEqual([terms.removed + 1, CHECKPOINT]);
    expect(await listed()).toEqual(['paused', 'removed']);
  });
});
