/** The parts that have a random simulation, besides the election. */
export const KINDS = [
  'cell',
  'cell-with-pokes',
  'cell-forwarding',
  'cell-relays',
  'cell-damage',
  'cell-lost-table',
  'cell-partial',
  'cell-lasting',
  'cluster',
  'etcd',
  'etcd-partial',
  'etcd-lasting',
  'registry',
  'registry-partial',
  'registry-lasting',
  'shards',
  'workforce',
] as const;

export type SimulationKind = (typeof KINDS)[number];
