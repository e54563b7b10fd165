/** The rules do not evaluate managed policies, so they cannot deny what one of them may allow. */
import type { Deployment, StackResource } from './deployment.js';
import { mentionsAction } from './policies.js';

const AWS_POLICY = /:iam::aws:policy\/(.+)/;
const FOR_ALL_SERVICES = /Administrator|PowerUser/;

/** By service, those of AWS's own policies that may allow the action which the rules look for. */
const FOR_SERVICE: Readonly<Record<string, RegExp>> = {
  dynamodb: /DynamoDB(Full|ReadOnly)|DataScientist|^ReadOnlyAccess/,
  sqs: /SQSFull/,
  events: /(EventBridge|CloudWatchEvents)Full/,
  lambda: /Lambda_?Full|AWSLambdaRole/,
};

/** Whether the role has a managed policy that may allow the action. Most of AWS's own, as for logs or traces, do not. */
export function mayHaveManagedGrant(deployment: Deployment, role: StackResource, action: string): boolean {
  const [service = ''] = action.split(':');
  const hasAction = ({ properties }: StackResource) => mentionsAction(properties.PolicyDocument, action);
  const mayAllow = (arn: unknown) => {
    const own = deployment.resolveResource(role.stack, arn);
    if (own?.type === 'AWS::IAM::ManagedPolicy') return hasAction(own);
    const [, name] = AWS_POLICY.exec(deployment.text(role.stack, arn)) ?? [];
    return name === undefined || FOR_ALL_SERVICES.test(name) || FOR_SERVICE[service]?.test(name);
  };
  const isAttached = ({ stack, properties }: StackResource) =>
    [properties.Roles ?? []].flat().some((one) => deployment.resolveResource(stack, one) === role);
  const arns = [role.properties.ManagedPolicyArns ?? []].flat();
  return arns.some(mayAllow) || deployment.of('AWS::IAM::ManagedPolicy').filter(isAttached).some(hasAction);
}
