/** Presents the registry for metrics and the console. It passes on no value of a key, and no target of a check. */
import type { InspectedInstance, RegistryInspector } from '../../gateway/protocol.js';
import { SERF_HEALTH } from './catalog.js';
import type { Node, State } from './state.js';
import type { Check, Session } from './types.js';

export const inspector: RegistryInspector<State> = {
  size: ({ keys, weight, quota }) => ({
    nodes: keys.entries.size,
    bytes: weight,
    usedBytes: weight,
    quotaBytes: quota,
  }),
  index: ({ index }) => index,
  *keys({ keys }, from) {
    for (const [key, { value, lockIndex, createIndex, modifyIndex, session }] of keys.entries.entries(from)) {
      const bytes = Buffer.byteLength(value, 'base64');
      yield { key, bytes, version: lockIndex, created: createIndex, modified: modifyIndex, lease: session };
    }
  },
  instances: ({ nodes }) => [...nodes.values()].flatMap(instancesOf),
  sessions: (state) =>
    [...state.sessions.values()].map((session) => {
      const { id, name, node, ttlMs, checks } = session;
      const locks = state.keysBySession.get(id) ?? [];
      return { id, name, node, ttlMs, checks, locks, isEndless: isEndless(session, state.nodes.get(node)!) };
    }),
};

function instancesOf({ record, services, checks }: Node): InspectedInstance[] {
  const byService = Map.groupBy(checks.values(), (check) => check.service);
  return [...services.values()].map(({ id, name, node, address, port, tags, meta = {} }) => {
    const own = [undefined, id]
      .flatMap((key) => byService.get(key) ?? [])
      .map((check) => ({ name: check.name, status: check.status, output: outputOf(check) }));
    const health =
      (['critical', 'warning'] as const).find((bad) => own.some(({ status }) => status === bad)) ?? 'passing';
    return { service: name, id, node, address: address || record.address, port, tags, meta, health, checks: own };
  });
}

/** Leaves out a probe's target, whose path may be a secret, and the constant output of a node that is alive. */
function outputOf({ id, status, output, probe }: Check): string {
  if (id === SERF_HEALTH && status === 'passing') return '';
  return probe === undefined ? output : output.replace(/^(HTTP \S+|TCP connect) \S+: /, '$1: ');
}

/** The `serfHealth` of a client on another machine always passes, and only a request changes a check without a TTL or a probe. */
export function isEndless({ ttlMs, checks }: Session, node: Node): boolean {
  const canFail = (id: string) => {
    const { ttlMs, probe } = node.checks.get(id) ?? {};
    return id === SERF_HEALTH ? node.record.kind === 'host' : (ttlMs ?? probe) !== undefined;
  };
  return ttlMs === 0 && !checks.some(canFail);
}
