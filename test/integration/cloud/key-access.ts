/** Derives from templates who needs their one KMS key, and asks an independent evaluator whether they may use it. */
import { runSimulation } from '@cloud-copilot/iam-simulate';

export const ACCOUNT = '123456789012';
export const REGION = 'eu-west-1';
export const KEY = `arn:aws:kms:${REGION}:${ACCOUNT}:key/abc`;

/** A request to KMS. */
interface KeyUse {
  readonly principal: string;
  readonly action: string;
  readonly context?: Record<string, string>;
}

const WRITE = ['GenerateDataKey', 'Decrypt'];
/** The actions of KMS that a service takes on behalf of the caller of each of its own actions. */
const ON_BEHALF: [RegExp, string[]][] = [
  [/^logs:PutLogEvents/, [...WRITE, 'Encrypt', 'DescribeKey']],
  [/^sqs:SendMessage/, WRITE],
  [/^sqs:ReceiveMessage/, ['Decrypt']],
  [/^sns:Publish/, WRITE],
  [/^dynamodb:/, ['Decrypt']],
  [/^events:PutEvents/, ['Decrypt']],
];

/** The resources of the templates, which are given by stack name. Every reference to a resource becomes its ARN. */
export function deploy(templates, inputs = {}) {
  const arnOf = (stack: string, id: string): string => {
    const { Type, Properties } = templates[stack].Resources[id];
    const prefix = `arn:aws:${Type.split('::')[1].toLowerCase()}:${REGION}:${ACCOUNT}`;
    if (Type === 'AWS::KMS::Key') return KEY;
    if (Type === 'AWS::IAM::Role') return `arn:aws:iam::${ACCOUNT}:role/${id}`;
    if (Type === 'AWS::Events::EventBus') return `${prefix}:event-bus/${resolve(stack, Properties.Name)}`;
    return Type === 'AWS::Logs::LogGroup' ? `${prefix}:log-group:${id}` : `${prefix}:${id}`;
  };
  const exported = Object.keys(templates).flatMap((stack) =>
    Object.values(templates[stack].Outputs ?? {}).map((output) => ({ stack, ...output })),
  );
  function resolve(stack: string, json: unknown) {
    const { Resources, Parameters, Conditions } = templates[stack];
    const pseudo = { AccountId: ACCOUNT, Region: REGION, Partition: 'aws', StackName: stack };
    return JSON.parse(JSON.stringify(json), (_, value) => {
      const [name, args] = Object.entries(value ?? {})[0] ?? [];
      if (name === 'Ref' && args in Resources) return arnOf(stack, args);
      if (name === 'Ref') return inputs[args] ?? Parameters?.[args]?.Default ?? pseudo[args.slice(5)] ?? args;
      if (name === 'Fn::GetAtt') return arnOf(stack, args[0]);
      if (name === 'Fn::Join') return [args[1]].flat().join(args[0]);
      if (name === 'Fn::Equals') return args[0] === args[1];
      if (name === 'Fn::Not') return !args[0];
      if (name === 'Fn::If') return args[resolve(stack, Conditions[args[0]]) ? 1 : 2];
      if (name !== 'Fn::ImportValue') return value;
      const output = exported.find(({ Export }) => Export?.Name === args);
      return resolve(output.stack, output.Value);
    });
  }
  return Object.keys(templates).flatMap((stack) =>
    Object.entries(templates[stack].Resources).map(([id, { Type, Properties = {} }]) => ({
      ...resolve(stack, Properties),
      type: Type,
      arn: arnOf(stack, id),
    })),
  );
}

/** Every statement of an identity policy, with its role. A policy that is not attached stands for a caller's role. */
const identityStatements = (resources) =>
  resources
    .filter(({ type }) => /IAM::(Managed)?Policy/.test(type))
    .flatMap(({ Roles = [`arn:aws:iam::${ACCOUNT}:role/Caller`], PolicyDocument }) =>
      Roles.flatMap((role) => PolicyDocument.Statement.map((statement) => ({ role, statement }))),
    );

const uses = (principal: string, actions: string[], context = {}): KeyUse[] =>
  actions.map((action) => ({ principal, action, context }));

const from = (arn: string) => ({ 'aws:SourceArn': arn, 'aws:SourceAccount': arn.split(':')[4] });

export const usesOfBus = (arn: string): KeyUse[] =>
  uses('events.amazonaws.com', WRITE, { ...from(arn), 'kms:EncryptionContext:aws:events:event-bus:arn': arn });

/** The uses that follow from the resource itself, and from the resources that deliver to it. */
function ownUses({ type, arn, Role, Target }, resources): KeyUse[] {
  const senders = (kind: string, service: string) =>
    resources
      .filter((one) => one.type.match(kind) && JSON.stringify(one).includes(`"${arn}"`))
      .flatMap((one) => uses(`${service}.amazonaws.com`, WRITE, from(one.arn)));
  switch (type) {
    case 'AWS::Logs::LogGroup':
      return uses(`logs.${REGION}.amazonaws.com`, [...WRITE, 'Encrypt'], { 'kms:EncryptionContext:aws:logs:arn': arn });
    case 'AWS::Events::EventBus':
      return [...usesOfBus(arn), ...uses('events.amazonaws.com', ['DescribeKey'])];
    case 'AWS::Lambda::Function':
      return uses(Role, ['Decrypt']);
    case 'AWS::Scheduler::Schedule':
      return uses(Target.RoleArn, ['Decrypt']);
    case 'AWS::SQS::Queue':
      return senders('Events::Rule', 'events');
    case 'AWS::SNS::Topic':
      return senders('CloudWatch::.*Alarm', 'cloudwatch');
    case 'AWS::DynamoDB::GlobalTable':
      return [];
    default:
      throw new Error(`${type} is encrypted, but its users are not known. Add them here.`);
  }
}

/** The uses of the roles that may call the resource. */
function callersUses({ arn }, resources): KeyUse[] {
  const via = { 'kms:ViaService': `${arn.split(':')[2]}.${REGION}.amazonaws.com` };
  return identityStatements(resources)
    .filter(({ statement }) => [statement.Resource].flat().some((one) => `${one}/`.startsWith(`${arn}/`)))
    .flatMap(({ role, statement }) => {
      const needs = ON_BEHALF.filter(([pattern]) => [statement.Action].flat().some((one) => pattern.test(one)));
      return needs.flatMap(([, actions]) => uses(role, actions, via));
    });
}

export const encrypted = (resources) =>
  resources.filter((one) => !/IAM|KMS/.test(one.type) && JSON.stringify(one).includes(KEY));

export const neededUses = (resources): KeyUse[] =>
  encrypted(resources).flatMap((one) => [...ownUses(one, resources), ...callersUses(one, resources)]);

/** The uses that the policies deny. Pass `keyPolicy` if the key is not among the resources. */
export async function denied(resources, all: KeyUse[], keyPolicy?: object[]): Promise<KeyUse[]> {
  const document = (Statement: object[]) => ({ Version: '2012-10-17', Statement });
  const found: KeyUse[] = [];
  for (const use of all) {
    const { principal, action, context = {} } = use;
    const own = identityStatements(resources).filter(
      ({ role, statement }) => role === principal && String(statement.Action).includes('kms:'),
    );
    const resource = { resource: KEY, accountId: ACCOUNT };
    const simulation = {
      request: { principal, action: `kms:${action}`, resource, contextVariables: context },
      identityPolicies: own.map(({ statement }, index) => ({ name: `${index}`, policy: document([statement]) })),
      resourcePolicy: keyPolicy ? document(keyPolicy) : resources.find(({ arn }) => arn === KEY).KeyPolicy,
      serviceControlPolicies: [],
      resourceControlPolicies: [],
    };
    // The evaluator drops the keys of an encryption context, so the policies and the request both call them tags.
    const renamed = JSON.stringify(simulation).replaceAll('kms:EncryptionContext:', 'aws:ResourceTag/');
    const result = await runSimulation(JSON.parse(renamed), {});
    if (result.resultType === 'error') throw new Error(JSON.stringify(result.errors));
    if (result.overallResult !== 'Allowed') found.push(use);
  }
  return found;
}
