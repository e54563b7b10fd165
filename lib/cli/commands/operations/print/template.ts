/** The resources that `tenure table print` describes in every format: one table, and a policy for each grant. */
import { createHash } from 'node:crypto';
import { show } from '../../../../base/errors.js';
import { isClusterName, isElectionName, isPoolName } from '../../../../base/option-checks.js';
import {
  type Access,
  CELL_ROLES,
  CLUSTER_ROLES,
  ELECTION_ROLES,
  LOCK_ROLES,
  onItemsOf,
  POOL_ROLES,
} from '../../../../names/access.js';
import { isLockName } from '../../../../names/locks.js';
import type { Statement, TableDefinition, TableKind } from '../../../../names/tables.js';
import { usage } from '../../../failure.js';

export interface Template {
  readonly kind: TableKind;
  readonly definition: TableDefinition;
  readonly tableName: string;
  /** The name or ARN of the elections table, which the policies of a pool also cover. */
  readonly electionsTable: string;
  readonly policies: readonly Policy[];
}

export interface Policy {
  readonly role: string;
  /** Its identifier, as lower-case words. It depends only on the grant, so other grants never rename it. */
  readonly id: readonly string[];
  readonly description: string;
  readonly access: readonly Access[];
}

/** The roles that take the same kind of name. */
interface RoleGroup {
  readonly subject: string;
  readonly table: TableKind;
  readonly roles: Readonly<Record<string, (...names: string[]) => Access[]>>;
  /** The form of its name, for messages. */
  readonly expected: string;
  readonly isValid: (name: string) => boolean;
}

const NAME = '1 to 64 letters, digits, ".", "_" or "-"';

export const ROLE_GROUPS: readonly RoleGroup[] = [
  { subject: 'election', table: 'elections', roles: ELECTION_ROLES, expected: NAME, isValid: isElectionName },
  {
    subject: 'lock',
    table: 'elections',
    roles: LOCK_ROLES,
    expected: '1 to 48 letters, digits, ".", "_" or "-"',
    isValid: isLockName,
  },
  {
    subject: 'cluster',
    table: 'elections',
    roles: CLUSTER_ROLES,
    expected: '1 to 56 letters, digits, ".", "_" or "-"',
    isValid: isClusterName,
  },
  {
    subject: 'pool',
    table: 'tasks',
    roles: POOL_ROLES,
    expected: 'a cluster and a pool, as in shop/sums, of at most 58 characters together',
    isValid(name) {
      const [cluster = '', pool = '', ...rest] = name.split('/');
      return rest.length === 0 && isClusterName(cluster) && isPoolName(cluster, pool);
    },
  },
  { subject: 'cell', table: 'cells', roles: CELL_ROLES, expected: NAME, isValid: isElectionName },
];

/** The roles, as a sentence. */
export const ROLES_TEXT: string = ROLE_GROUPS.map(
  ({ subject, roles }) => `${Object.keys(roles).join(', ')} (${subject}s)`,
).join('; ');

export const DEFAULT_GRANTS: Readonly<Record<TableKind, readonly string[]>> = {
  elections: ['candidate'],
  tasks: ['worker', 'submitter'],
  cells: ['gateway'],
};

/**
 * Parses a grant: `ROLE=NAME`, or `ROLE` for every name.
 * @throws Failure for an unknown role, an invalid name, or a role of another kind of table
 */
export function policyOf(grant: string, kind: TableKind): Policy {
  const [role = '', name] = grant.split(/=(.*)/s);
  const group = ROLE_GROUPS.find(({ roles }) => Object.hasOwn(roles, role));
  if (group === undefined) {
    throw usage(`--grant must be ROLE or ROLE=NAME, but is ${show(grant)}. The roles: ${ROLES_TEXT}.`);
  }
  const { subject, table, roles, expected, isValid } = group;
  if (table !== kind) {
    const how = table === 'elections' ? `without --${kind}` : `with --${table}`;
    throw usage(`The role ${role} belongs to the ${table} table. Print it separately, ${how}.`);
  }
  if (name !== undefined && !isValid(name)) {
    throw usage(
      `The name in --grant ${role}=NAME must be ${expected}, but is ${show(name)}. For every ${subject}, omit it.`,
    );
  }
  return {
    role,
    id: [...role.split('-'), 'policy', ...(name === undefined ? [] : ['for', ...wordsOf(name)])],
    description: `Tenure: ${role} of ${name === undefined ? `every ${subject}` : `${subject} ${name}`}`,
    access: roles[role]!(...(name ?? '*/*').split('/')),
  };
}

/** A name as lower-case words. If they do not determine the name, a hash keeps `a.b`, `a_b` and `A-b` apart. */
function wordsOf(name: string): string[] {
  const words = name.toLowerCase().match(/[a-z0-9]+/g) ?? [];
  const separator = name.includes('/') ? '/' : '-';
  const isPlain = words.join(separator) === name && words.every((word) => /^[a-z]/.test(word));
  return isPlain ? words : [...words, createHash('sha256').update(name).digest('hex').slice(0, 8)];
}

export const policyDocument = <Resource>(statements: readonly Statement<Resource>[]) => ({
  Version: '2012-10-17',
  Statement: statements,
});

/** @param arnOf returns the ARN of a table, followed by `suffix` */
export function statementsOf<Resource>(
  { access }: Policy,
  arnOf: (table: TableKind, suffix: string) => Resource,
): Statement<Resource>[] {
  return access.map(({ table, index, actions, keys, ...limits }) => ({
    Effect: 'Allow',
    Action: actions,
    Resource: arnOf(table, index === undefined ? '' : `/index/${index}`),
    Condition: onItemsOf(keys, limits),
  }));
}
