/** The functions that run the handlers of this folder, and what the consumer's log says. */
import { fileURLToPath } from 'node:url';
import { Duration, RemovalPolicy, type Stack } from 'aws-cdk-lib';
import { Runtime } from 'aws-cdk-lib/aws-lambda';
import { NodejsFunction, OutputFormat } from 'aws-cdk-lib/aws-lambda-nodejs';
import { LogGroup } from 'aws-cdk-lib/aws-logs';

export const bundledFunction = (stack: Stack, id: string, file: string, timeoutS: number): NodejsFunction =>
  new NodejsFunction(stack, id, {
    entry: fileURLToPath(new URL(file, import.meta.url)),
    runtime: Runtime.NODEJS_26_X,
    logGroup: new LogGroup(stack, `${id}Logs`, { removalPolicy: RemovalPolicy.DESTROY }),
    timeout: Duration.seconds(timeoutS),
    bundling: { format: OutputFormat.ESM, mainFields: ['module', 'main'], bundleAwsSDK: true },
  });

export const consumerFunction = (stack: Stack, id: string, timeoutS: number): NodejsFunction =>
  bundledFunction(stack, id, 'consumer.ts', timeoutS);

/** The names of the items, sorted, and once for each time that they were handled. */
export const handledIn = (log: string): string[] =>
  [...log.matchAll(/item (\S+) is handled/g)].map(([, name]) => name!).sort();
