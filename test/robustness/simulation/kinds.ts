/** The parts that have a random simulation, besides the election. */
export const KINDS = [
  'cell',
  'cell-with-pokes',
  'cell-forwarding',
  'cell-relays',
  'cell-damage',
  'cluster',
  'etcd',
  'registry',
  'workforce',
] as const;

export type SimulationKind = (typeof KINDS)[number];
