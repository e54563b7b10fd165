/** Reports a job whose settings do not fit into its function's environment. */
import type { Function as LambdaFunction } from 'aws-cdk-lib/aws-lambda';
import { Annotations, type CfnResource } from 'aws-cdk-lib/core';
import type { Construct } from 'constructs';
import { propertiesOf } from '../shared/resolving.js';

const MAX_BYTES = 4096;
const CONTENTS = {
  container: '`work.command` and `work.environment`, so move long values to the task definition.',
  function: '`work.payload` or `work.event`, so store long values elsewhere and pass their location.',
};

/** An error only if the names and the known text exceed the limit. Lambda also counts some punctuation. */
export function checkEnvironmentSize(job: Construct, made: LambdaFunction, work: keyof typeof CONTENTS): void {
  const resource = made.node.defaultChild as CfnResource;
  job.node.addValidation({
    validate: () => {
      const { Environment } = propertiesOf(resource) as { Environment?: { Variables?: object } };
      const known = Object.entries(Environment?.Variables ?? {}).map(([name, value]) => [name, knownText(value)]);
      const minBytes = Buffer.byteLength(known.flat().join(''));
      const jsonBytes = Buffer.byteLength(JSON.stringify(Object.fromEntries(known)));
      const message = (size: string) =>
        `The environment of the job's function has ${size} bytes, and Lambda allows ${MAX_BYTES} (4 KB). It holds ` +
        CONTENTS[work];
      if (minBytes > MAX_BYTES && !resource.cfnOptions.condition) return [message(`at least ${minBytes}`)];
      if (jsonBytes > MAX_BYTES) {
        Annotations.of(job).addWarningV2('tenure:environmentSize', message(`about ${jsonBytes}`));
      }
      return [];
    },
  });
}

/** The text of a resolved value, without the parts that are known only at deployment. */
function knownText(value: unknown): string {
  const parts = (value as { 'Fn::Join'?: [string, unknown] } | null)?.['Fn::Join']?.[1];
  const text = Array.isArray(parts) ? parts.map(knownText).join('') : value;
  return typeof text === 'string' ? text.replace(/\{\{resolve:.*?\}\}/g, '') : '';
}
