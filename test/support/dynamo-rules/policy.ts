/** IAM's evaluation of policies, for the elements that Tenure's policies use. Any other element throws, so none is ignored. */

export const ACCOUNT = { partition: 'aws', region: 'us-east-1', id: '123456789012' } as const;
const CALLER = `arn:aws:iam::${ACCOUNT.id}:role/caller`;

/** The ARN by which statements must name a table. */
export const tableArn = (tableName: string): string =>
  `arn:${ACCOUNT.partition}:dynamodb:${ACCOUNT.region}:${ACCOUNT.id}:table/${tableName}`;

type Patterns = string | readonly string[];

/** A statement of the caller's role, or one of the table's policy that applies to every principal. */
export interface PolicyStatement {
  readonly Effect: string;
  readonly Action: Patterns;
  readonly Resource: Patterns;
  readonly Condition?: Readonly<Record<string, Readonly<Record<string, Patterns>>>>;
}

export interface Attempt {
  readonly action: string;
  readonly resource: string;
  /** The partition keys. A scan, or a request for the table itself, has none. */
  readonly leadingKeys: readonly string[];
  /** The attributes that a request to DynamoDB names. */
  readonly attributes?: readonly string[];
  /** The condition keys of ECS that the request has. */
  readonly keys?: Readonly<Record<string, string | undefined>>;
}

/** Whether a statement allows the attempt, and none denies it. */
export function isAllowed(statements: readonly PolicyStatement[], attempt: Attempt): boolean {
  const effects = statements.filter((statement) => applies(statement, attempt)).map(({ Effect }) => Effect);
  return effects.includes('Allow') && !effects.includes('Deny');
}

function applies({ Action, Resource, Condition = {} }: PolicyStatement, attempt: Attempt): boolean {
  if (Action === undefined || Resource === undefined) throw new Error('A statement needs `Action` and `Resource`.');
  if (!isLike(attempt.action, Action) || !isLike(attempt.resource, Resource)) return false;
  return Object.entries(Condition).every(([operator, keys]) =>
    Object.entries(keys).every(([key, patterns]) => holds(`${operator} ${key}`, patterns, attempt)),
  );
}

function holds(test: string, patterns: Patterns, { leadingKeys, attributes = [], keys }: Attempt): boolean {
  const [, key] = /^(?:Arn|String)Equals (ecs:\w+|iam:PassedToService|aws:ResourceTag\/.+)$/.exec(test) ?? [];
  if (key !== undefined) return [patterns].flat().some((value) => value === keys?.[key]);
  if (test === 'ArnNotLike aws:PrincipalArn') return !isLike(CALLER, patterns);
  const [, set, not, comparison, of] =
    /^For(AllValues|AnyValue):String(Not)?(Like|Equals) dynamodb:(LeadingKeys|Attributes)$/.exec(test) ?? [];
  if (set === undefined) throw new Error(`The condition ${test} is not known here.`);
  const fits = (key: string) => (comparison === 'Like' ? isLike(key, patterns) : [patterns].flat().includes(key));
  const matches = (key: string) => fits(key) === (not === undefined);
  // As in IAM, `ForAllValues` holds for a request without keys.
  const values = of === 'LeadingKeys' ? leadingKeys : attributes;
  return set === 'AllValues' ? values.every(matches) : values.some(matches);
}

const WILDCARDS: Readonly<Record<string, string>> = { '*': '.*', '?': '.' };

/** Whether the text matches one of the patterns, in which `*` is any text and `?` any character. */
export const isLike = (text: string, patterns: Patterns): boolean =>
  [patterns]
    .flat()
    .some((pattern) =>
      new RegExp(`^${pattern.replace(/\W/g, (sign) => WILDCARDS[sign] ?? `\\${sign}`)}$`, 's').test(text),
    );
