/** The random simulation of each part besides the election. Each runs one seed, and throws if a guarantee is violated. */
import type { SimulationKind } from '../../robustness/simulation/kinds.js';
import { chaos as cells, chaosWithForwarding, chaosWithNotifications } from './cells/cell/chaos.js';
import { randomFailure } from './cells/cell/lasting-failures.js';
import { chaosWithLostTables } from './cells/cell/lost-table/chaos.js';
import { randomOutage } from './cells/cell/partial-outage.js';
import { SESSIONS } from './cells/cell/partial-sessions.js';
import { chaosWithDamage } from './cells/cell/scenarios-damage.js';
import { chaosWithRelays } from './cells/cell/scenarios-relay.js';
import { chaos as etcds } from './cells/etcd/chaos.js';
import { LEASES } from './cells/etcd/partial-leases.js';
import { chaos as registries } from './cells/registry/chaos.js';
import { TIMERS } from './cells/registry/partial-timers.js';
import { chaos as clusters } from './tasks/cluster/chaos.js';
import { chaos as shards } from './tasks/shards/chaos.js';
import { chaos as workforces } from './tasks/workforce/chaos.js';

export const CHAOS = {
  cell: cells,
  'cell-with-pokes': chaosWithNotifications,
  'cell-forwarding': chaosWithForwarding,
  'cell-relays': chaosWithRelays,
  'cell-damage': chaosWithDamage,
  'cell-lost-table': chaosWithLostTables,
  'cell-partial': (seed: number) => randomOutage(SESSIONS, seed),
  'cell-lasting': (seed: number) => randomFailure(SESSIONS, seed),
  cluster: clusters,
  etcd: etcds,
  'etcd-partial': (seed: number) => randomOutage(LEASES, seed),
  'etcd-lasting': (seed: number) => randomFailure(LEASES, seed),
  registry: registries,
  'registry-partial': (seed: number) => randomOutage(TIMERS, seed),
  'registry-lasting': (seed: number) => randomFailure(TIMERS, seed),
  shards,
  workforce: workforces,
} satisfies Record<SimulationKind, unknown>;
