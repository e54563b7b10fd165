/**
 * The input `KmsKeyArn`. The constructs need to know at synthesis whether there is a key, so each kind is also
 * synthesised with one. Whatever refers to it there is copied to the template, under the input's condition.
 */
import { Aws } from 'aws-cdk-lib/core';
import type { Template } from './cloudformation.js';
import { KEY_ARN, KEY_ENVIRONMENT, type TemplateStack } from './stack.js';

interface Statement {
  readonly Action: string | string[];
  readonly Resource?: unknown;
  readonly Condition?: object;
}

interface PolicyDocument {
  readonly Statement: Statement[];
}

export function addOptionalKey(stack: TemplateStack, template: Template, encrypted: Template): void {
  const key = stack.text('KmsKeyArn');
  const ifKey = <T>(then: T, otherwise?: unknown): T => stack.resolve(stack.ifSet('KmsKeyArn', then, otherwise));
  for (const [id, { Properties: withKey }] of Object.entries(encrypted.Resources)) {
    const { Type, Properties } = template.Resources[id]!;
    for (const [name, value] of Object.entries(withKey)) {
      if (!JSON.stringify(value).includes(KEY_ARN)) continue;
      if (value === KEY_ARN) {
        Properties[name] = ifKey(key);
      } else if (name === 'PolicyDocument') {
        for (const statement of statementsOnKey(value as PolicyDocument))
          (Properties.PolicyDocument as PolicyDocument).Statement.push(
            ifKey({ ...statement, Effect: 'Allow', Resource: key }),
          );
      } else if (name === 'Replicas') {
        Object.assign((Properties.Replicas as object[])[0]!, { SSESpecification: ifKey({ KMSMasterKeyId: key }) });
        Properties.SSESpecification = { SSEEnabled: ifKey(true, false), SSEType: ifKey('KMS') };
      } else {
        throw new Error(`The key in ${name} of ${id} cannot be made optional.`);
      }
    }
    // A queue has only one kind of encryption.
    if (Type === 'AWS::SQS::Queue') Properties.SqsManagedSseEnabled = ifKey(Aws.NO_VALUE, true);
  }
}

/** One statement for all unconditional actions, and each conditional statement that allows more than those. */
function statementsOnKey({ Statement }: PolicyDocument): Statement[] {
  const onKey = Statement.filter(({ Resource }) => Resource === KEY_ARN);
  const always = new Set(onKey.filter(({ Condition }) => !Condition).flatMap(({ Action }) => Action));
  const others = onKey.filter(({ Action }) => [Action].flat().some((action) => !always.has(action)));
  const inAnyRegion: Statement[] = JSON.parse(JSON.stringify(others).replaceAll(KEY_ENVIRONMENT.region, Aws.REGION));
  return [{ Action: [...always].sort() }, ...inAnyRegion];
}
