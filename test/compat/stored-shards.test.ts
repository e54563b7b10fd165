/**
 * A stored pool of shards keeps its meaning in every later build. `stored/shards-table.json` is what
 * `recordShardsTable()` returned for the first build that had it. Never write it again: each release adds a snapshot.
 */
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { Cluster } from '../../lib/tasks/cluster/index.js';
import { Workforce } from '../../lib/tasks/workforce/index.js';
import { ignoreStalls } from '../support/ignore-stalls.js';
import { freshTable } from '../support/table.js';
import { until } from '../support/until.js';
import { ROOT, readJson } from './builds.js';
import { readSnapshot, releases, snapshotPath } from './snapshots.js';
import { CHECKPOINT, LEASE_MS, VALUE } from './stored/deployment.js';
import { type Item, loadTable, type TableDump } from './stored/tables.js';

ignoreStalls();

const RECORDINGS: [string, TableDump][] = [
  ['the first build', readJson(ROOT, 'test/compat/stored/shards-table.json')],
  ...releases()
    .filter((release) => existsSync(snapshotPath(release, 'shards-table.json.gz')))
    .map((release): [string, TableDump] => [`release ${release}`, readSnapshot(release, 'shards-table')]),
];

describe.each(RECORDINGS)('the table of %s', (_, dump) => {
  test('shows its failing lane, and a new owner continues from the checkpoints with higher tokens', async () => {
    const { client, tableName } = await freshTable();
    await loadTable(client, { ...dump, definition: { ...dump.definition, TableName: tableName } });
    const plan = (dump.items as Item[]).find(({ sk }) => sk!.S === 'pool#feed#plan')!;
    await using cluster = new Cluster({ name: 'shop', tableName, client, leaseMs: LEASE_MS });
    await using pool = new Workforce({ cluster, name: 'feed', tableName: plan.table!.S! });
    const stored = await pool.context.plans.readWithAcks();
    expect([...stored.acks.values()]).toContainEqual(expect.objectContaining({ failingLanes: [1], hungLanes: [] }));
    const number = expect.any(Number);
    const takeover = { retakenAt: number, retakes: number, savedMs: number };
    expect(stored.plan).toMatchObject({ use: 'shards', checkpointsMark: expect.any(String), ...takeover });
    await expect(pool.pause()).rejects.toThrow('it is used for shards');
    expect(await pool.lane(1).setCheckpoint(42, { expect: VALUE })).toEqual({ changed: true, previous: VALUE });

    const starts = new Map<number, unknown>();
    await using member = await cluster.join({ id: 'bob' });
    await using _worker = pool.own(member, ({ number, token, checkpoint, signal }) => {
      starts.set(number, [checkpoint.value, token > Number(plan.rev!.N)]);
      return once(signal, 'abort');
    });
    await until('work on both lanes', () => starts.size === 2);
    expect([starts.get(0), starts.get(1)]).toEqual([
      [CHECKPOINT, true],
      [42, true],
    ]);
  });
});
