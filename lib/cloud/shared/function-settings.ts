/** The settings that users can apply to all of Tenure's functions. */

import type { ISecurityGroup, IVpc, SubnetSelection } from 'aws-cdk-lib/aws-ec2';
import type { IManagedPolicy } from 'aws-cdk-lib/aws-iam';
import type { IKey } from 'aws-cdk-lib/aws-kms';
import type { FunctionOptions, Runtime } from 'aws-cdk-lib/aws-lambda';
import type { ILogGroup, RetentionDays } from 'aws-cdk-lib/aws-logs';
import { type RemovalPolicy, Token } from 'aws-cdk-lib/core';
import type { Construct } from 'constructs';
import { show, synthesisError } from './errors.js';

/** Optional settings for the network, encryption, IAM, names and logs of the functions. */
export interface FunctionSettings {
  /** The VPC to run in. It needs access to DynamoDB, SQS and EventBridge. Default: none. */
  readonly vpc?: IVpc;
  /** The subnets to run in. Default: the private subnets. */
  readonly vpcSubnets?: SubnetSelection;
  /** The security groups in the VPC. Default: one per function, allowing only outbound traffic. */
  readonly securityGroups?: ISecurityGroup[];
  /** A customer managed key for logs, environment variables and queues. Default: AWS owned keys. */
  readonly encryptionKey?: IKey;
  /** The permissions boundary of every role. Default: none. */
  readonly permissionsBoundary?: IManagedPolicy;
  /** The path of every role, such as `/teams/billing/`. Default: `/`. */
  readonly rolePath?: string;
  /**
   * A prefix for the names of functions, queues, buses and schedule groups, such as `acme-billing` in
   * `acme-billing-watchdog`. It must be unique in the account and Region. Default: generated names.
   */
  readonly namePrefix?: string;
  /**
   * Other properties of `lambda.Function`, such as `tracing`, `layers`, `runtime`, `architecture`, `codeSigningConfig`,
   * `role` and `reservedConcurrentExecutions`. They override the defaults, except that `environment` is merged.
   */
  readonly functionProps?: PassedProps;
  /** The retention of logs. Default: two weeks. */
  readonly logRetention?: RetentionDays;
  /** The removal policy of log groups. Default: `RETAIN`. */
  readonly logRemovalPolicy?: RemovalPolicy;
}

/** Properties that have a dedicated setting and are not passed through. */
type OwnSettings = 'timeout' | 'logGroup' | 'vpc' | 'vpcSubnets' | 'securityGroups' | 'environmentEncryption';

/** Properties that are passed through to `lambda.Function`. */
export interface PassedProps extends Omit<FunctionOptions, OwnSettings> {
  /** A Node.js runtime. Default: Node.js 24. */
  readonly runtime?: Runtime;
  /** The log group. Default: a new group. */
  readonly logGroup?: ILogGroup;
}

const SETTINGS = [
  'vpc',
  'vpcSubnets',
  'securityGroups',
  'encryptionKey',
  'permissionsBoundary',
  'rolePath',
  'namePrefix',
  'functionProps',
  'logRetention',
  'logRemovalPolicy',
] as const satisfies (keyof FunctionSettings)[];

/** Picks the function settings out of a construct's properties, so that the others do not reach a function. */
export function settingsOf(props: FunctionSettings): FunctionSettings {
  return Object.fromEntries(SETTINGS.map((name) => [name, props[name]]));
}

/** The prefixed name of a resource, or `undefined` to let CloudFormation generate one. */
export function physicalName(scope: Construct, prefix: string | undefined, part: string, maxLength: number) {
  if (prefix === undefined) return undefined;
  const name = `${prefix}-${part.replace(/[^A-Za-z0-9_-]/g, '-')}`;
  if (Token.isUnresolved(prefix) || (/^[A-Za-z0-9_-]+$/.test(name) && name.length <= maxLength)) return name;
  throw synthesisError(
    scope,
    `\`namePrefix\` must be letters, digits, \`-\` and \`_\`, and short enough for names of ${maxLength} characters, but produces ` +
      `${show(name)}, which has ${name.length}.`,
  );
}
