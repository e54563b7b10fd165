/** A repair that keeps the sessions skips numbers, and clients notice nothing else. */
import { expect, test } from 'vitest';
import type { Machine } from '../../../../../lib/cells/cell/machine.js';
import { skipNumbers } from '../../../../../lib/cells/cell/recovery/seed.js';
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
