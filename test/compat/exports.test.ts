/** Every file in `exports` was written by `tenure cell export`, and must always import. Never write one again: add a new one. */
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { storedCell } from '../../lib/cells/cell/history/stored.js';
import type { Machine, MachineTypes } from '../../lib/cells/cell/machine.js';
import { loadSnapshot } from '../../lib/cells/cell/snapshot/load.js';
import { inspector as etcdInspector } from '../../lib/cells/etcd/machine/inspector.js';
import { etcd } from '../../lib/cells/etcd/machine/machine.js';
import { registry } from '../../lib/cells/registry/machine/machine.js';
import { zookeeper } from '../../lib/cells/zookeeper/machine/machine.js';
import { DONE } from '../integration/cells/cli/cell-done.js';
import { tenure } from '../integration/cli/in-process.js';
import { ignoreStalls } from '../support/ignore-stalls.js';
import { ROOT } from '../support/markdown.js';
import { freshTable } from '../support/table.js';
import { hasSnapshot, releases, snapshotPath } from './snapshots.js';
import { VALUE } from './stored/deployment.js';

ignoreStalls();

async function imported<M extends MachineTypes>(
  name: string,
  machine: Machine<M>,
  folder = join(ROOT, 'test/compat/exports'),
): Promise<M['state']> {
  const { client, tableName, endpoint } = await freshTable();
  const file = join(folder, `${name}.tenure`);
  const result = await tenure('cell', 'import', file, '--cell', name, '--table', tableName, '--endpoint', endpoint);
  expect(result).toMatchObject(DONE);
  return (await loadSnapshot(await storedCell({ client, tableName, name }, machine))).state;
}

test('ZooKeeper, format 1', async () => {
  const tree = await imported('zookeeper-1', zookeeper);
  expect([tree.at('/kept'), tree.at('/lock')]).toMatchObject([{ data: btoa('value'), version: 0 }, undefined]);
});

test('etcd, format 1', async () => {
  const store = await imported('etcd-1', etcd);
  expect([...etcdInspector.keys(store, '')]).toMatchObject([{ key: 'kept', bytes: 5, created: 2, modified: 3 }]);
});

test('Consul and Eureka, format 1', async () => {
  const { keys, instances, sessions } = await imported('registry-1', registry);
  expect([...keys.list('')]).toMatchObject([{ key: 'kept', value: btoa('value'), flags: '7' }, { key: 'lock' }]);
  expect([keys.get('lock')!.session, sessions.size]).toEqual([undefined, 0]);
  expect([...instances.values()]).toMatchObject([{ app: 'WEB', id: 'ada', status: 'UP' }]);
});

describe.each(releases().filter((one) => hasSnapshot(one, 'exports')))('exports of release %s', (release) => {
  const folder = snapshotPath(release, 'exports');

  test('ZooKeeper', async () => {
    const tree = await imported('shop', zookeeper, folder);
    for (const parent of ['/app/before', '/app/after']) {
      expect(tree.at(parent)).toMatchObject({ data: btoa('set'), version: 1 });
      expect(tree.at(`${parent}/grüße`)).toMatchObject({ data: 'AAr/' });
    }
  });

  test('etcd', async () => {
    const store = await imported('etcd', etcd, folder);
    const keys = ['after/kept', 'after/plain', 'before/kept', 'before/plain', 'large'];
    expect([...etcdInspector.keys(store, '')].map(({ key }) => key)).toEqual(keys.map((key) => `/app/${key}`));
  });

  test('Consul and Eureka', async () => {
    const { keys, instances } = await imported('registry', registry, folder);
    const plain = { value: Buffer.from(VALUE.text.de).toString('base64'), flags: '42' };
    expect([keys.get('app/before/plain'), keys.get('app/after/plain')]).toMatchObject([plain, plain]);
    expect([...instances.values()].map(({ app }) => app).sort()).toEqual(['AFTER', 'BEFORE']);
  });
});
