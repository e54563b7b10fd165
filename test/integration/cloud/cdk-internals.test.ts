/** The private members of the CDK that the constructs need. */
import { CfnResource, Stack } from 'aws-cdk-lib/core';
import { expect, test } from 'vitest';
import { propertyOverridesOf, templateOf } from '../../../lib/cloud/shared/cdk-internals.js';

test.each([
  ['_toCloudFormation', templateOf],
  ['rawOverrides', propertyOverridesOf],
])('`%s` shows an override, and a CDK without it gets a clear error', (name, read) => {
  const stack = new Stack();
  const queue = new CfnResource(stack, 'Queue', { type: 'AWS::SQS::Queue' });
  const shown = () => JSON.stringify(stack.resolve(read(queue)));
  expect(shown()).not.toContain('DelaySeconds');
  queue.addPropertyOverride('DelaySeconds', 5);
  expect(shown()).toContain('"DelaySeconds":5');
  Reflect.set(queue, name, undefined);
  expect(shown).toThrow(`at Default/Queue: expected the CDK's private member \`${name}\``);
});
