/** The app of `cdk deploy`, synthesised as the CDK CLI does it, with its functions bundled. */
import { expect, test } from 'vitest';
import { makeDemo, Synthesised } from '../integration/cloud/template.js';

test("the app synthesises, and its template keeps AWS's rules", () => {
  const stack = new Synthesised(makeDemo({}, { bundling: true })); // checks the rules
  expect(Object.keys(stack.of('AWS::DynamoDB::GlobalTable'))).toContain('Election/Leases/Table');
  const functions = Object.values(stack.of('AWS::Lambda::Function'));
  expect(functions.length).toBeGreaterThan(3);
  for (const { Properties } of functions) expect(Properties.Code).toMatchObject({ S3Key: expect.any(String) });
});
