/** The parts of the benchmark, which `--only` selects. */

export const PARTS = [
  'failover',
  'guardian',
  'functions',
  'requests',
  'lost-replies',
  'cpu',
  'import',
  'locks',
  'once',
  'once-requests',
  'python',
  'postgres',
  'postgres-raise',
  'forward',
  'group-commit',
  'round-trips',
  'tasks',
  'workers',
  'zookeeper',
  'etcd',
  'registry',
] as const;
export type Part = (typeof PARTS)[number];
