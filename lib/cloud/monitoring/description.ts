/**
 * Keeps an alarm's description within CloudWatch's 1,024 characters, including names that are resolved at deployment.
 */
import { Aws, CfnResource, Reference, Tokenization } from 'aws-cdk-lib/core';

const MAX_LENGTH = 1_024;

/** The lengths to reserve for a generated name and for its ARN or URL, by resource type. */
const NAMES: Readonly<Record<string, { readonly name: number; readonly address: number }>> = {
  'AWS::Lambda::Function': { name: 64, address: 130 },
  'AWS::SQS::Queue': { name: 80, address: 135 },
};
const OTHER = { name: 100, address: 180 };
const LONGEST_REGION = 'x'.repeat(20);

/**
 * Joins the parts. If the result is too long, trailing steps of `text` (`FIRST ...`, `THEN ...`) are dropped. The
 * runbook has them too.
 */
export function describeWithin(before: string, text: string, after: string): string {
  const parts = text.split(/(?= (?:FIRST|THEN)\b)/);
  while (parts.length > 1 && lengthOf([before, ...parts, after].join('')) > MAX_LENGTH) parts.pop();
  return [before, ...parts, after].join('');
}

/** The length of a text once its tokens are resolved, estimated from above. */
function lengthOf(text: string): number {
  const fragments = Tokenization.reverseString(text.replaceAll(Aws.REGION, LONGEST_REGION));
  const named = fragments.mapTokens({ mapToken: (token) => 'x'.repeat(lengthOfName(token)) });
  return String(named.join({ join: (left, right) => `${left ?? ''}${right ?? ''}` })).length;
}

function lengthOfName(token: unknown): number {
  if (!Reference.isReference(token) || !CfnResource.isCfnResource(token.target)) return OTHER.name;
  const type = token.target.cfnResourceType;
  const { name, address } = NAMES[type] ?? OTHER;
  // `Ref` of a queue returns its URL.
  const isName = token.displayName === 'Ref' && type !== 'AWS::SQS::Queue';
  return isName ? name : address;
}
