/** What all functions of Tenure have in common: how they are bundled, which permissions they all have, where they log. */
import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { type IRole, PolicyStatement, Role, ServicePrincipal } from 'aws-cdk-lib/aws-iam';
import type { IKey } from 'aws-cdk-lib/aws-kms';
import { Architecture, type CfnFunction, type EventInvokeConfigOptions, Runtime } from 'aws-cdk-lib/aws-lambda';
import { NodejsFunction, OutputFormat } from 'aws-cdk-lib/aws-lambda-nodejs';
import { LogGroup, RetentionDays } from 'aws-cdk-lib/aws-logs';
import type { IQueue } from 'aws-cdk-lib/aws-sqs';
import { ArnFormat, type CfnResource, Duration, Stack, Validations } from 'aws-cdk-lib/core';
import { Construct } from 'constructs';
import { NO_DESTINATION } from '../rules/metadata.js';
import { refusal } from './errors.js';
import { type FunctionSettings, physicalName } from './function-settings.js';
import { grantKey, grantKeyToService } from './grants.js';

/** One function. */
interface FunctionProps extends FunctionSettings {
  /** The end of its name, if names have a prefix. Default: its file. */
  readonly part?: string;
  /** Which file of `lambda/`, without its extension. */
  readonly file:
    | 'heartbeater'
    | 'watchdog'
    | 'publisher'
    | 'crash-release'
    | 'standby-counter'
    | 'lease-api'
    | 'registrar'
    | 'worker';
  readonly description: string;
  readonly environment: Record<string, string>;
  readonly timeout: Duration;
  readonly memorySize: number;
  /** The module that a heartbeater or a worker imports as `tenure-work`. */
  readonly work?: string;
  /** How asynchronous invocations are tried again. Default: the function has none. */
  readonly async?: EventInvokeConfigOptions;
  /** Why events on which it fails may be lost. */
  readonly losesEvents?: string;
}

/** How old an event may be that the next tick repeats: by then a later one is of no use. */
export const MAX_EVENT_AGE = Duration.seconds(60);
/** For such events. They need no place for failures: the next tick is the second try. */
export const ONCE: EventInvokeConfigOptions = { retryAttempts: 0, maxEventAge: MAX_EVENT_AGE };

/** For events that nothing repeats, and that stay true: tried for as long as Lambda can, and then kept in the queue. */
export function untilHandled(queue: IQueue): EventInvokeConfigOptions {
  return {
    retryAttempts: 2,
    maxEventAge: Duration.hours(6),
    // Not CDK's own destination, which would let the function do more with the queue than send.
    onFailure: { bind: () => ({ destination: queue.queueArn }) },
  };
}

/** Makes a function with a role and a log group of its own. */
export function makeFunction(parent: Construct, id: string, props: FunctionProps): NodejsFunction {
  const scope = new Construct(parent, id);
  const { environment, ...passed } = props.functionProps ?? {};
  const logGroup =
    passed.logGroup ??
    new LogGroup(scope, 'Logs', {
      retention: props.logRetention ?? RetentionDays.TWO_WEEKS,
      removalPolicy: props.logRemovalPolicy,
      encryptionKey: props.encryptionKey,
    });
  const role =
    passed.role ??
    new Role(scope, 'Role', {
      assumedBy: new ServicePrincipal('lambda.amazonaws.com'),
      permissionsBoundary: props.permissionsBoundary,
      path: props.rolePath,
    });
  if (props.vpc) letJoinNetwork(role);
  logGroup.grantWrite(role); // CreateLogStream and PutLogEvents, in this group
  if (props.encryptionKey) {
    grantKey(props.encryptionKey, role, 'kms:Decrypt'); // its environment
    letLogsUseKey(scope, props.encryptionKey);
  }
  const made = new NodejsFunction(scope, 'Function', {
    functionName: physicalName(scope, props.namePrefix, props.part ?? props.file, 64),
    entry: lambdaEntry(scope, props.file),
    description: props.description,
    runtime: Runtime.NODEJS_24_X,
    architecture: Architecture.ARM_64,
    memorySize: props.memorySize,
    environment: { ...environment, ...props.environment },
    environmentEncryption: props.encryptionKey,
    awsSdkConnectionReuse: false, // a setting of the SDK's version 2
    vpc: props.vpc,
    vpcSubnets: props.vpc && props.vpcSubnets,
    securityGroups: props.vpc && props.securityGroups,
    ...props.async,
    ...passed,
    timeout: props.timeout,
    role,
    logGroup,
    bundling: {
      format: OutputFormat.ESM,
      // `module` first: the SDK's CommonJS files would call `require`, which an ESM bundle does not have.
      mainFields: ['module', 'main'],
      // The SDK that was tested, and not the one that Lambda happens to have. Tree-shaken, it also starts faster.
      bundleAwsSDK: true,
      minify: true,
      // A stack trace has the names of the functions. A source map would weigh more than the code, and be read at each start.
      keepNames: true,
      define: { TENURE_IN_FUNCTION: 'true' },
      esbuildArgs: {
        // In place of the SDK's chain, a third of a small bundle: a function has but its role.
        '--alias:@aws-sdk/credential-provider-node': lambdaEntry(scope, 'shared/credentials'),
        // What Tenure itself sends needs no whole client. Users' own imports of the SDK are not touched by this.
        '--alias:#dynamodb': lambdaEntry(scope, 'shared/aws'),
        '--alias:#sqs': lambdaEntry(scope, 'shared/aws'),
        '--alias:#eventbridge': lambdaEntry(scope, 'shared/aws'),
        ...(props.work && { '--alias:tenure-work': props.work }),
      },
    },
  });
  if (props.file === 'heartbeater') refuseManagedInstances(made);
  if (props.losesEvents) (made.node.defaultChild as CfnResource).addMetadata(NO_DESTINATION, props.losesEvents);
  return made;
}

/** A capacity provider takes functions in after they are made: this is asked at synthesis. */
function refuseManagedInstances(heartbeater: NodejsFunction): void {
  heartbeater.node.addValidation({
    validate: () =>
      (heartbeater.node.defaultChild as CfnFunction).capacityProviderConfig === undefined
        ? []
        : [
            'A heartbeater cannot run on Lambda Managed Instances: they run several invocations in one environment, and the ' +
              'relay needs one for each. Take the function off the capacity provider.',
          ],
  });
}

function letJoinNetwork(role: IRole): void {
  role.addToPrincipalPolicy(
    new PolicyStatement({
      actions: [
        'ec2:CreateNetworkInterface',
        'ec2:DescribeNetworkInterfaces',
        'ec2:DescribeSubnets',
        'ec2:DeleteNetworkInterface',
        'ec2:AssignPrivateIpAddresses',
        'ec2:UnassignPrivateIpAddresses',
      ],
      resources: ['*'],
    }),
  );
  Validations.of(role).acknowledge({
    id: 'AwsSolutions-IAM5[Resource::*]',
    reason:
      'Lambda attaches a function to a VPC with network interfaces that do not exist beforehand, so they cannot be named. ' +
      'Only the six actions of AWSLambdaVPCAccessExecutionRole for that are allowed on any resource.',
  });
}

/** Lets CloudWatch Logs encrypt this account's log groups with the key. */
export function letLogsUseKey(scope: Construct, key: IKey): void {
  const stack = Stack.of(scope);
  const groups = stack.formatArn({
    service: 'logs',
    resource: 'log-group',
    resourceName: '*',
    arnFormat: ArnFormat.COLON_RESOURCE_NAME,
  });
  const actions = ['Encrypt', 'Decrypt', 'ReEncryptFrom', 'ReEncryptTo', 'GenerateDataKey', 'DescribeKey'];
  grantKeyToService(
    key,
    `logs.${stack.region}.amazonaws.com`,
    actions.map((action) => `kms:${action}`),
    {
      ArnLike: { 'kms:EncryptionContext:aws:logs:arn': groups },
    },
  );
}

/** A file of `lambda/`, beside `lib/`: TypeScript in the sources, JavaScript in the built package. */
export function lambdaEntry(scope: Construct, file: string): string {
  const base = fileURLToPath(new URL(`../../../lambda/${file}`, import.meta.url));
  const found = [`${base}.ts`, `${base}.js`].find((path) => existsSync(path));
  if (found !== undefined) return found;
  throw refusal(scope, `the function ${base}.ts (or .js) is missing: the package is incomplete. Install it again.`);
}

/**
 * The user's own work, as an absolute path.
 * @param exported what the file must export
 */
export function workEntry(scope: Construct, entry: string, exported = 'lead(leadership)'): string {
  const path = resolve(entry);
  if (existsSync(path)) return path;
  throw refusal(scope, `\`work.entry\` must be a file that exports \`${exported}\`, but there is none at ${path}.`);
}
