/** Reads the manual's and the examples' tables of permissions as IAM policies. */
import { type ItemLimits, onItemsOf } from '../../../lib/names/access.js';
import { type PolicyStatement, tableArn } from '../../support/dynamo-rules/policy.js';
import { codeAt, sectionOf, tableAt } from '../../support/markers.mjs';

/** The CLI's default names, and a table for the examples' own data. */
export const TABLES = { elections: 'tenure', tasks: 'tenure-work', cells: 'tenure-cells', own: 'own-data' } as const;

/** The code spans of the first three columns. */
type Row = readonly [subjects: string[], second: string[], third: string[]];

const rowsOf = (markdown: string): Row[] =>
  markdown
    .split('\n')
    .filter((line) => /^\| (`|\|)/.test(line))
    .map((line) => line.split('|').map((cell) => [...cell.matchAll(/`(.+?)`/g)].map(([, code]) => code!)))
    .map(([, subjects, second, third]) => [subjects!, second!, third!]);

const isAction = (code: string): boolean => /^[A-Z][a-z]/.test(code);

const allow = (
  actions: readonly string[],
  table: string,
  keys?: readonly string[],
  limits?: ItemLimits,
): PolicyStatement => ({
  Effect: 'Allow',
  Action: actions.map((action) => `dynamodb:${action}`),
  Resource: tableArn(table),
  ...(keys && { Condition: onItemsOf(keys, limits) }),
});

function tableOf(key: string): string {
  if (key === 'started') return `${TABLES.elections}/index/once`;
  if (key.startsWith('task#')) return TABLES.tasks;
  if (key.startsWith('lane#')) return `${TABLES.tasks}/index/open`;
  return key.startsWith('cell#') ? TABLES.cells : TABLES.elections;
}

const ROLES = new Map<string, Row[]>();
for (const row of rowsOf(sectionOf('iam-roles'))) {
  const role = row[0][0] ?? [...ROLES.keys()].at(-1)!;
  ROLES.set(role, [...(ROLES.get(role) ?? []), row]);
}

const KEYED_LOCKS = JSON.parse(codeAt('iam-all-elections'))['ForAllValues:StringNotLike']['dynamodb:LeadingKeys'];

/** @param grant as for `--grant`: a role, with or without a name */
export function policyOfGrant(grant: string): PolicyStatement[] {
  const [role, names = '*/*'] = grant.split('=') as [string, string?];
  const [name, pool] = names.split('/') as [string, string];
  const rows = ROLES.get(role);
  if (rows === undefined) throw new Error(`The manual has no role ${role}.`);
  return rows.flatMap(([, actions, patterns]) => {
    if (patterns.length === 0) return policyOfGrant(`${actions[0]}=${names}`);
    const keys = patterns.map((key) => key.replace('NAME', name).replace('POOL', pool));
    const attributes = actions.filter((code) => !isAction(code));
    return allow(actions.filter(isAction), tableOf(keys[0]!), keys, {
      ...(attributes.length > 0 && { attributes }),
      ...(name === '*' && ['observer', 'operator'].includes(role) && { except: KEYED_LOCKS }),
    });
  });
}

const COMMAND_ROWS = rowsOf(tableAt('iam-commands'));

/** A code span that is not an action names a command, whose actions are included. */
const actionsOf = (codes: readonly string[]): string[] =>
  codes.flatMap((code) => (isAction(code) ? code : actionsOf(COMMAND_ROWS.find(([all]) => all.includes(code))![2])));

/** The policy of each documented command line. */
export const COMMANDS: ReadonlyMap<string, PolicyStatement[]> = new Map(
  COMMAND_ROWS.flatMap(([commands, roles, further]) => {
    const policy = [...roles.flatMap(policyOfGrant), ...(further.length > 0 ? [allow(actionsOf(further), '*')] : [])];
    return commands.map((command) => [command, policy] as const);
  }),
);

function ownData(codes: readonly string[]): PolicyStatement[] {
  if (codes.length === 0) return [];
  const [actions, places] = [codes.filter(isAction), codes.filter((code) => !isAction(code))];
  return [places[0]!.endsWith('_TABLE') ? allow(actions, TABLES.own) : allow(actions, '*', places)];
}

/** The policy of each documented example, by its path below `examples`. */
export const EXAMPLES: ReadonlyMap<string, PolicyStatement[]> = new Map(
  rowsOf(tableAt('example-permissions')).flatMap(([files, grants, own]) =>
    files.map((file) => [file, [...grants.flatMap(policyOfGrant), ...ownData(own)]] as const),
  ),
);
