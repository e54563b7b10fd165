/** A repair that keeps the sessions skips numbers, and clients notice nothing else. */
import { expect, test } from 'vitest';
import type { Machine } from '../../../../../lib/cells/cell/machine.js';
import { skipNumbers, warnOfSkip } from '../../../../../lib/cells/cell/recovery/seed.js';
import { ReplicatedState } from '../../../../../lib/cells/cell/state/replicated-state.js';
import { etcd } from '../../../../../lib/cells/etcd/machine/machine.js';
import { registry } from '../../../../../lib/cells/registry/machine/machine.js';
import { zookeeper } from '../../../../../lib/cells/zookeeper/machine/machine.js';
import { base64, type Json } from '../../../../support/cells/etcd/client.js';
import { steppedApi } from '../../etcd/stepped-api.js';

test("etcd's leases go on, and a watch resumes from before the skip or from within it", () => {
  const { run, put, apply, cell } = steppedApi();
  apply({ do: 'grant', id: '7', ttl: 60 });
  apply({ do: 'put', key: 'a', value: '', lease: '7' });
  etcd.skip!(cell.state, 1_000, true);
  const watches = [2, 3, 500].map((from) =>
    run('watch', { create_request: { key: base64('a'), start_revision: from } }),
  );
  put('a');
  const revisionsIn = (responses: Json[]) =>
    responses.flatMap(({ events = [] }) => events.map(({ kv }: Json) => kv.mod_revision));
  expect(watches.map((watch) => revisionsIn(watch.read()))).toEqual([['2', '1003'], ['1003'], ['1003']]);
  expect(cell.state.leases.size).toBe(1);
});

test("Consul's sessions go on", () => {
  const state = registry.create();
  const session = { id: 'id', name: '', node: 'n', behavior: 'release', lockDelayMs: 0, ttlMs: 0, checks: [] } as const;
  const node = { name: 'n', kind: 'caller', address: '10.0.0.1' } as const;
  registry.apply(state, { do: 'createSession', session, node }, { index: 1, at: 0, session: 0, version: 1 });
  const before = state.index;
  registry.skip!(state, 1_000, true);
  expect([[...state.sessions.keys()], state.index > before + 1_000]).toEqual([['id'], true]);
});

test('a skip that would overflow a sequence number changes nothing', () => {
  const replicated = new ReplicatedState('cell "shop"', zookeeper as Machine);
  const before = [...replicated.save()];
  expect(() => skipNumbers(replicated, zookeeper as Machine, 2 ** 31)).toThrow('Choose a smaller --skip');
  expect([...replicated.save()]).toEqual(before);
});

test('a container stays if it never had a child, and is deleted if it had one', () => {
  const tree = zookeeper.create();
  const acl = [{ scheme: 'world', id: 'anyone', perms: 31 }];
  const meta = { index: 1, at: 0, session: 0, version: 4 };
  const create = (path: string, kind: 'container' | 'persistent') =>
    zookeeper.apply(tree, { do: 'create', path, data: null, acl, kind, sequential: false, as: [] }, meta);
  create('/unused', 'container');
  create('/used', 'container');
  create('/used/child', 'persistent');
  create('/queue', 'persistent');
  zookeeper.apply(tree, { do: 'delete', path: '/used/child', version: -1, as: [] }, meta);
  zookeeper.skip!(tree, 1_000, true);
  expect([...zookeeper.reapable(tree, 0)].flatMap((reap) => reap?.path ?? [])).toEqual(['/used']);
  expect(['/used', '/queue'].map((path) => tree.at(path)!.created)).toEqual([1_001, 1_000]);
});

test.each([
  [0, 1e9, undefined],
  [0, 2e9, 'leaves only 147483647'],
  [1e9, 1e9, 'leaves only 147483647'],
  [2e9, 1e9, 'passes that limit'],
])('after a skip of %i, one of %i warns: %s', (earlier, skip, expected) => {
  const tree = zookeeper.create();
  zookeeper.skip!(tree, earlier);
  const warnings: string[] = [];
  warnOfSkip(zookeeper.maxSkip!(tree), skip, (message) => warnings.push(message));
  expect(warnings).toEqual(expected === undefined ? [] : [expect.stringContaining(expected)]);
});
