/** The code that each benchmark measures, so that only those of changed code are run again. */
import type { Part } from './parts.js';

const REQUESTS = ['lib/dynamo/', 'lib/lease/'];
const ELECTION = [...REQUESTS, 'lib/candidate/', 'lib/jobs/', 'lib/election/'];
const LOCKS = [...ELECTION, 'lib/recipes/'];
const cell = (protocol: string): string[] => [
  'lib/log/',
  'lib/cells/cell/',
  'lib/cells/gateway/',
  `lib/cells/${protocol}/`,
];

/** Prefixes of paths. */
const SUBJECTS: Readonly<Record<Part, readonly string[]>> = {
  failover: ELECTION,
  guardian: ELECTION,
  functions: [...ELECTION, 'lib/serverless/', 'lambda/'],
  requests: ELECTION,
  'lost-replies': ELECTION,
  cpu: ELECTION,
  import: [...LOCKS, 'lib/base/', 'scripts/build/'],
  locks: [...LOCKS, 'lib/http/api/'],
  once: LOCKS,
  'once-requests': [...LOCKS, 'lib/http/api/', 'clients/python/src/'],
  python: ['clients/python/src/'],
  postgres: ['lib/postgres/'],
  'postgres-raise': ['lib/postgres/'],
  forward: ['lib/forward/'],
  'group-commit': ['lib/dynamo/', 'lib/candidate/fence/'],
  'round-trips': [...LOCKS, 'lib/tasks/', 'lib/cli/', 'clients/python/src/'],
  tasks: ['lib/tasks/'],
  workers: ['lib/tasks/', 'lib/election/guardian/', 'lib/election/wake/'],
  zookeeper: cell('zookeeper'),
  etcd: cell('etcd'),
  registry: cell('registry'),
};

export const measuresAny = (part: Part, files: readonly string[]): boolean =>
  SUBJECTS[part].some((prefix) => files.some((file) => file.startsWith(prefix)));
