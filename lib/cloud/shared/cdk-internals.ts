/** The private members of the CDK that the constructs need. A later CDK may lack them, and synthesis then says so. */
import type { CfnElement, CfnResource } from 'aws-cdk-lib/core';
import { synthesisError } from './errors.js';

/**
 * An element's part of the template, with its overrides. Resolve it only in a validation or in `afterAspects()`. CDK's
 * public `inspect()` omits overrides, outputs and custom resources.
 */
export const templateOf = (element: CfnElement): object =>
  memberOf<() => object>(element, '_toCloudFormation').call(element);

/** What `addPropertyOverride()` has set, without resolving the resource. */
export const propertyOverridesOf = (resource: CfnResource): object =>
  memberOf<{ Properties?: object }>(resource, 'rawOverrides').Properties ?? {};

function memberOf<T>(element: CfnElement, name: string): T {
  const member: T | undefined = Reflect.get(element, name);
  if (member !== undefined) return member;
  throw synthesisError(
    element,
    `expected the CDK's private member \`${name}\`, but this version of aws-cdk-lib has none. Update Tenure, or use ` +
      'an earlier aws-cdk-lib.',
  );
}
