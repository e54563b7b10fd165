/** The subject of the doctor's checks: an election, a lock, a cluster, a pool, a cell, or only the elections table. */
import { show } from '../../../base/errors.js';
import { MAX_LEASE_MS } from '../../../lease/timing.js';
import type { Access } from '../../../names/access.js';
import type { TableKind } from '../../../names/tables.js';
import type { Connection } from '../../connection.js';
import { usage } from '../../failure.js';
import { asFlag, parseDurationMs } from '../../option-values.js';
import { defaultTable, requestedTasksTable } from '../../tables.js';
import { ROLE_GROUPS } from '../operations/print/template.js';

export interface SubjectFlags {
  readonly election?: string;
  readonly lock?: string;
  readonly cluster?: string;
  readonly pool?: string;
  readonly cell?: string;
  readonly role?: readonly string[];
  readonly lease?: string;
  readonly tasksTable?: string;
}

/** The default role and lease of each kind. */
const KINDS = {
  election: { role: 'candidate', leaseMs: 10_000 },
  lock: { role: 'lock', leaseMs: 10_000 },
  cluster: { role: 'member', leaseMs: 30_000 },
  pool: { role: 'worker', leaseMs: 30_000 },
  cell: { role: 'gateway', leaseMs: 3_000 },
} as const;
const MIN_LEASE_MS = 100;

type Kind = keyof typeof KINDS;

export interface Subject {
  /** Both are undefined if only the table is examined. */
  readonly kind: Kind | undefined;
  readonly name: string | undefined;
  readonly roles: readonly string[];
  /** The permissions that those roles need. */
  readonly access: readonly Access[];
  readonly leaseMs: number;
  /** The table of the leases comes first. */
  readonly tables: readonly { readonly kind: TableKind; readonly name: string }[];
}

/** @throws Failure for flags that do not name one subject */
export async function subjectOf(flags: SubjectFlags, connection: Connection): Promise<Subject> {
  const [kind, ...others] = (Object.keys(KINDS) as Kind[]).filter((one) => flags[one] !== undefined);
  if (others.length > 0) throw usage(`--${kind} and --${others[0]} cannot be combined: check one at a time.`);
  const leaseMs = flags.lease === undefined ? KINDS[kind ?? 'election'].leaseMs : leaseOf(flags.lease);
  const tables = [{ kind: connection.tableKind, name: connection.tableName }];
  if (kind === undefined) {
    if (flags.role !== undefined) throw usage('--role needs --election, --lock, --cluster, --pool or --cell.');
    return { kind, name: undefined, roles: [], access: [], leaseMs, tables };
  }
  const name = flags[kind]!;
  const group = ROLE_GROUPS.find(({ subject }) => subject === kind)!;
  if (!group.isValid(name)) throw usage(`--${kind} must be ${group.expected}, but is ${show(name)}.`);
  const roles = [...new Set(flags.role ?? [KINDS[kind].role])];
  const unknown = roles.find((role) => !Object.hasOwn(group.roles, role));
  if (unknown !== undefined)
    throw usage(
      `With --${kind}, --role must be one of ${Object.keys(group.roles).join(', ')}, but is ${show(unknown)}.`,
    );
  if (kind === 'pool') tables.push({ kind: 'tasks', name: await poolTableOf(name, flags, connection) });
  return {
    kind,
    name,
    roles,
    access: roles.flatMap((role) => group.roles[role]!(...name.split('/'))),
    leaseMs,
    tables,
  };
}

function leaseOf(text: string): number {
  const leaseMs = parseDurationMs('--lease', text);
  if (leaseMs >= MIN_LEASE_MS && leaseMs <= MAX_LEASE_MS) return leaseMs;
  throw usage(`--lease must be from ${asFlag(MIN_LEASE_MS)} to ${asFlag(MAX_LEASE_MS)}, but is ${show(text)}.`);
}

/** An existing pool keeps the table that it was created with. If that cannot be read, the checks will say why. */
async function poolTableOf(title: string, flags: SubjectFlags, connection: Connection): Promise<string> {
  const requested = requestedTasksTable(flags.tasksTable) ?? defaultTable('tasks');
  const [clusterName, name] = title.split('/');
  const { tasksTableOf } = await import('../../../tasks/workforce/workforce.js');
  await using cluster = await connection.cluster(clusterName!);
  return (await tasksTableOf(cluster, name!).catch(() => undefined)) ?? requested;
}
