/** Random commands for the registry's machine, over so few names that they often meet. */
import type { SeededRandom } from '../../../../lib/base/seeded-random.js';
import type { State } from '../../../../lib/cells/registry/machine/state.js';
import type * as m from '../../../../lib/cells/registry/machine/types.js';

const NODES: readonly m.NodeDefinition[] = [
  { name: '192.0.2.1', kind: 'caller', address: '192.0.2.1' },
  { name: 'host', kind: 'host', address: '192.0.2.2' },
  { name: 'host', kind: 'catalog', address: '192.0.2.3', meta: { rack: '1' } },
  { name: 'db', kind: 'catalog', address: '192.0.2.4', meta: { rack: '1' } },
  { name: 'db', kind: 'catalog', address: '192.0.2.4', meta: { rack: '2' } },
  { name: 'eureka:192.0.2.1', kind: 'catalog', address: '192.0.2.1' },
];
const KEYS = ['a', 'a/1', 'a/2', 'a/b/1', 'ab', 'b/\u{1f511}', 'b/\u{1f512}'];
const VERBS: readonly m.Verb[] = [
  ...(['set', 'set', 'set', 'cas', 'lock', 'lock', 'lock', 'unlock', 'delete', 'delete-cas', 'delete-tree'] as const),
  ...(['get', 'get-tree', 'check-index', 'check-session', 'check-not-exists'] as const),
];
const SERVICES = ['s1', 's2'];
const CHECKS = ['c1', 'c2', 'c3', 'serfHealth'];
const HEALTHS = ['passing', 'passing', 'warning', 'critical'] as const;
const STATUSES = ['UP', 'UP', 'DOWN', 'STARTING', 'OUT_OF_SERVICE', 'UNKNOWN'] as const;
const PROBES: readonly m.Probe[] = [1_000, 2_000].map((intervalMs) => ({
  from: '192.0.2.1',
  target: 'http://localhost/',
  intervalMs,
  timeoutMs: 1_000,
}));

export function randomCommand(random: SeededRandom, state: State): m.Command {
  const pick = <T>(...from: readonly T[]): T => random.pick(from);
  const some = <T>(make: () => T): T[] => Array.from({ length: pick(0, 1, 1, 2, 3) }, make);
  const [node, session] = [pick(...NODES), pick('t1', 't2', 't3')];
  const instance = { app: pick('WEB', 'A:B'), id: pick('i1', 'i2') };
  const timers = [...state.timers.entries()];
  const due = () => timers.filter(() => random.withProbability(0.3));

  const operation = (): m.KvOperation => {
    const key = pick(...KEYS);
    const current = state.keys.get(key);
    return {
      verb: pick(...VERBS),
      key,
      value: pick(undefined, 'YQ==', 'Yg=='),
      flags: pick(undefined, undefined, '18446744073709551615'),
      index: pick(undefined, 1, current?.modifyIndex),
      session: pick(undefined, session, session, current?.session ?? session, ...state.sessions.keys()),
    };
  };
  const check = (): m.CheckDefinition => ({
    id: pick(...CHECKS),
    name: 'check',
    status: pick(...HEALTHS),
    output: '',
    service: pick(undefined, ...SERVICES),
    deregisterAfterMs: pick(undefined, undefined, 60_000),
    ...pick<Pick<m.CheckDefinition, 'type' | 'ttlMs' | 'probe'>>(
      { type: 'ttl', ttlMs: 5_000 },
      { type: 'ttl', ttlMs: 5_000 },
      { type: 'http', probe: pick(...PROBES) },
      { type: 'maintenance' },
    ),
  });
  const register = (): m.Command => ({
    do: 'register',
    node,
    keepsNode: pick(undefined, undefined, true),
    service: pick(undefined, {
      id: pick(...SERVICES),
      name: pick('web', 'Web', 'mail'),
      address: '',
      port: pick(1, 2),
      tags: pick([], ['v1']),
    }),
    checks: some(check),
    replacesChecks: pick(undefined, true),
  });
  const updateCheck = (): m.Command => {
    const id = pick(...CHECKS, ...(state.nodes.get(node.name)?.checks.keys() ?? []));
    const [status, output, probe] = [pick(...HEALTHS), pick('', 'note'), pick(undefined, undefined, ...PROBES)];
    return { do: 'updateCheck', node: node.name, id, status, output, probe };
  };
  const createSession = (): m.Command => ({
    do: 'createSession',
    node: pick(undefined, NODES[0], NODES[1]),
    session: {
      id: session,
      node: node.name,
      behavior: pick('release', 'delete'),
      lockDelayMs: pick(0, 15_000),
      ttlMs: pick(0, 10_000),
      checks: pick([], ['serfHealth'], [pick(...CHECKS)]),
      name: '',
    },
  });
  const registerInstance = (): m.Command => ({
    do: 'registerInstance',
    instance: {
      ...instance,
      status: pick(...STATUSES),
      override: pick(undefined, undefined, undefined, 'OUT_OF_SERVICE'),
      dirtyAt: pick(1, 2, 3),
      leaseMs: 90_000,
      address: pick('192.0.2.1', '192.0.2.5'),
      port: 80,
      metadata: pick({}, { zone: 'a' }),
      fields: {},
    },
  });
  const weighted: [number, () => m.Command][] = [
    [14, () => ({ do: 'kv', operations: [operation()], returns: pick(undefined, true) })],
    [4, () => ({ do: 'kv', operations: some(operation), returns: true })],
    [10, register],
    [6, updateCheck],
    [8, createSession],
    [4, registerInstance],
    [1, () => ({ do: 'destroySession', id: session })],
    [1, () => ({ do: 'deregister', node: node.name })],
    [1, () => ({ do: 'deregister', node: node.name, service: pick(...SERVICES) })],
    [1, () => ({ do: 'deregister', node: node.name, check: pick(...CHECKS) })],
    [1, () => ({ do: 'cancelInstance', ...instance })],
    [
      3,
      () => ({
        do: pick('setOverride', 'deleteOverride'),
        ...instance,
        status: pick(...STATUSES),
        dirtyAt: pick(0, 4),
      }),
    ],
    [1, () => ({ do: 'setMetadata', ...instance, metadata: { weight: pick('1', '2') } })],
    [1, () => ({ do: 'renew', ids: [...due().map(([id]) => id), 'unknown'] })],
    [3, () => ({ do: 'expire', leases: due().map(([id, { since }]) => [id, pick(since, since, since, since + 1)]) })],
    [1, () => ({ do: 'tick', after: state.timers.ticks - pick(0, 0, 1), ms: 5_000 })],
    // A negative quota stands for data that fills a part of the reserve.
    // A full state refuses most commands, so it must not last.
    [state.quota > 0 ? 1 : 8, () => ({ do: 'quota', bytes: pick(64e6, 64e6, 64e6, 64e6, 0, -500_000, -1_000_000) })],
  ];
  const command = pick(...weighted.flatMap(([weight, make]) => Array<typeof make>(weight).fill(make)))();
  return JSON.parse(JSON.stringify(command));
}
