/**
 * Evaluates requests like IAM, as far as Tenure's policies require: an explicit deny wins; otherwise one allow in an
 * identity or resource policy is enough. Permissions boundaries and managed policies are ignored.
 */
import type { Deployment, StackResource, StackTemplate } from './deployment.js';

/** A request to evaluate. */
export interface IamRequest {
  /** The id of a role in the deployment, or `service:` followed by an AWS service principal. */
  readonly by: string;
  readonly action: string;
  /** The resource as a resolved reference, such as `{stack.Table!Arn}`. */
  readonly on: string;
  /** The condition keys of the request, each with its values. */
  readonly context?: Readonly<Record<string, readonly string[]>>;
}

interface Statement {
  readonly Effect: 'Allow' | 'Deny';
  readonly Action?: string | readonly string[];
  readonly Resource?: unknown;
  readonly Principal?: '*' | Readonly<Record<string, unknown>>;
  readonly Condition?: Readonly<Record<string, Readonly<Record<string, unknown>>>>;
}

/** A statement, and the stack in which its references resolve. */
interface Applied {
  readonly statement: Statement;
  readonly stack: StackTemplate;
  /** For a resource policy, the resource, which the policy may call `*`. */
  readonly self?: string;
}

/** Whether the request is allowed. */
export function isAllowed(deployment: Deployment, request: IamRequest): boolean {
  const applied = [...policiesOfRole(deployment, request.by), ...policiesOfResource(deployment, request.on)];
  const effects = applied.filter((one) => applies(deployment, one, request)).map(({ statement }) => statement.Effect);
  return effects.includes('Allow') && !effects.includes('Deny');
}

/** The partition keys and patterns that the policies of the role and of the table name. */
export function leadingKeysOf(deployment: Deployment, { by, on }: Pick<IamRequest, 'by' | 'on'>): string[] {
  return [...policiesOfRole(deployment, by), ...policiesOfResource(deployment, on)].flatMap(({ statement, stack }) =>
    Object.values(statement.Condition ?? {})
      .flatMap((condition) => condition['dynamodb:LeadingKeys'] ?? [])
      .map((key) => deployment.text(stack, key)),
  );
}

/** The statements of the resource's own policies. Empty if it has none, in which case the service's default applies. */
export function policiesOfResource(deployment: Deployment, arn: string): readonly Applied[] {
  const self = deployment.resources.find(({ id }) => arn === `{${id}}` || arn.startsWith(`{${id}!`));
  const documents: [StackResource, unknown][] = [];
  for (const one of deployment.of('AWS::SQS::QueuePolicy', 'AWS::SNS::TopicPolicy')) {
    const owners = [one.properties.Queues ?? one.properties.Topics].flat();
    if (owners.some((owner) => deployment.resolveResource(one.stack, owner) === self))
      documents.push([one, one.properties.PolicyDocument]);
  }
  if (self?.type === 'AWS::KMS::Key') documents.push([self, self.properties.KeyPolicy]);
  if (self?.type === 'AWS::DynamoDB::Table') documents.push([self, documentOf(self.properties)]);
  if (self?.type === 'AWS::DynamoDB::GlobalTable') {
    const replicas = (self.properties.Replicas ?? []) as Record<string, unknown>[];
    for (const replica of replicas) {
      if (deployment.text(self.stack, replica.Region) === (self.stack.region ?? '<Region>'))
        documents.push([self, documentOf(replica)]);
    }
  }
  return documents.flatMap(([{ stack }, document]) =>
    statementsOf(document).map((statement) => ({ statement, stack, self: arn })),
  );
}

const documentOf = (owner: Readonly<Record<string, unknown>>): unknown =>
  (owner.ResourcePolicy as { PolicyDocument?: unknown } | undefined)?.PolicyDocument;

function policiesOfRole(deployment: Deployment, role: string): Applied[] {
  return deployment.of('AWS::IAM::Policy', 'AWS::IAM::Role').flatMap(({ id, type, properties, stack }) => {
    const inline =
      type === 'AWS::IAM::Role' && id === role ? ((properties.Policies ?? []) as { PolicyDocument: unknown }[]) : [];
    const isAttached = ((properties.Roles ?? []) as unknown[]).some(
      (one) => deployment.resolveResource(stack, one)?.id === role,
    );
    const documents = isAttached ? [properties.PolicyDocument] : inline.map(({ PolicyDocument }) => PolicyDocument);
    return documents.flatMap((document) => statementsOf(document).map((statement) => ({ statement, stack })));
  });
}

/** Whether the document may allow the action, on whatever resource. One that is an intrinsic function may. */
export function mentionsAction(document: unknown, action: string): boolean {
  const statements = statementsOf(document);
  const mayAllow = ({ Effect, Action = '*' }: Statement) =>
    Effect !== 'Deny' && [Action].flat().some((one) => typeof one !== 'string' || matches(one, action, 'i'));
  return statements.length === 0 || statements.some(mayAllow);
}

const statementsOf = (document: unknown): Statement[] =>
  [(document as { Statement?: Statement | Statement[] } | undefined)?.Statement ?? []].flat();

function applies(deployment: Deployment, { statement, stack, self }: Applied, request: IamRequest): boolean {
  const texts = (value: unknown) => [value ?? []].flat().map((one) => deployment.text(stack, one));
  const isPrincipal = self === undefined || matchesPrincipal(statement.Principal, texts, request.by);
  const isAction = texts(statement.Action).some((pattern) => matches(pattern, request.action, 'i'));
  const isResource = texts(statement.Resource).some((pattern) => matches(pattern, request.on));
  return isPrincipal && isAction && isResource && matchesCondition(statement.Condition, texts, request.context ?? {});
}

function matchesPrincipal(principal: Statement['Principal'], texts: (value: unknown) => string[], by: string): boolean {
  if (principal === '*') return true;
  if (principal === undefined) return false;
  const service = /^service:(.*)/.exec(by)?.[1];
  if (service !== undefined) return texts(principal.Service).includes(service) || texts(principal.AWS).includes('*');
  return texts(principal.AWS).some((one) => one === '*' || one === `{${by}!Arn}`);
}

/** Every operator and key must match. A negated operator matches a key that the request lacks. */
function matchesCondition(
  condition: Statement['Condition'],
  texts: (value: unknown) => string[],
  context: NonNullable<IamRequest['context']>,
): boolean {
  return Object.entries(condition ?? {}).every(([operator, keys]) =>
    Object.entries(keys).every(([key, value]) => {
      const [, set, test = ''] = /^(?:(ForAllValues|ForAnyValue):)?(.*)$/.exec(operator) ?? [];
      const given = context[key] ?? [];
      const negated = /Not/.test(test);
      const fits = (one: string) =>
        texts(value).some((pattern) => (/Like|Arn/.test(test) ? matches(pattern, one) : pattern === one));
      if (set === 'ForAllValues') return given.every((one) => fits(one) !== negated);
      if (set === 'ForAnyValue') return given.some((one) => fits(one) !== negated);
      return given.length === 0 ? negated : given.every((one) => fits(one) !== negated);
    }),
  );
}

/** IAM wildcards: `*` matches any text and `?` any character. */
function matches(pattern: string, text: string, flags = ''): boolean {
  const escaped = pattern
    .replace(/[.+^${}()|[\]\\]/g, '\\$&')
    .replace(/\*/g, '.*')
    .replace(/\?/g, '.');
  return new RegExp(`^${escaped}$`, `s${flags}`).test(text);
}
