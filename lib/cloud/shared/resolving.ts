/** Reads values that may be the user's lazy values, without making CDK keep a result that is not final. */
import { Annotations, type CfnResource, Stack } from 'aws-cdk-lib/core';
import type { IConstruct } from 'constructs';
import { templateOf } from './cdk-internals.js';

/** A resource's resolved properties, with its overrides. Call it only in a validation. */
export function propertiesOf(resource: CfnResource): Readonly<Record<string, object | undefined>> {
  const { Resources } = Stack.of(resource).resolve(templateOf(resource));
  return Object.values<{ Properties?: Record<string, object> }>(Resources)[0]?.Properties ?? {};
}

/** Adds a warning at synthesis, when all aspects have run. `json` renders a value with its tokens resolved. */
export function warnAtSynthesis(
  scope: IConstruct,
  id: string,
  message: (json: (value: unknown) => string) => string,
): void {
  const json = (value: unknown) => JSON.stringify(Stack.of(scope).resolve(value));
  scope.node.addValidation({
    validate: () => {
      Annotations.of(scope).addWarningV2(id, message(json));
      return [];
    },
  });
}
