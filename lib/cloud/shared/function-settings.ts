/** Where and how functions run, and how they are named: what users choose for all of them. */

import type { ISecurityGroup, IVpc, SubnetSelection } from 'aws-cdk-lib/aws-ec2';
import type { IManagedPolicy } from 'aws-cdk-lib/aws-iam';
import type { IKey } from 'aws-cdk-lib/aws-kms';
import type { FunctionOptions, Runtime } from 'aws-cdk-lib/aws-lambda';
import type { ILogGroup, RetentionDays } from 'aws-cdk-lib/aws-logs';
import { type RemovalPolicy, Token } from 'aws-cdk-lib/core';
import type { Construct } from 'constructs';
import { refusal, show } from './errors.js';

/** Where and how the functions run. Every setting is optional. */
export interface FunctionSettings {
  /** The network they run in, which must let them reach DynamoDB, SQS and EventBridge. Default: none. */
  readonly vpc?: IVpc;
  /** Which of its subnets. Default: the private ones. */
  readonly vpcSubnets?: SubnetSelection;
  /** Their security groups in the VPC. Default: one for each function, which allows only outgoing traffic. */
  readonly securityGroups?: ISecurityGroup[];
  /** A key of your own for logs, environments and queues. Default: keys that AWS owns. */
  readonly encryptionKey?: IKey;
  /** The permissions boundary of every role. Default: none. */
  readonly permissionsBoundary?: IManagedPolicy;
  /** The path of every role, e.g. `/teams/billing/`. Default: `/`. */
  readonly rolePath?: string;
  /**
   * Begins the name of each function, queue, bus and group of schedules that is made, e.g. `acme-billing` for
   * `acme-billing-watchdog`. It must be unique in the account and Region. Default: names of this deployment's own.
   */
  readonly namePrefix?: string;
  /**
   * Any other property of `lambda.Function`: `tracing`, `layers`, `runtime`, `architecture`, `codeSigningConfig`, `role`,
   * `reservedConcurrentExecutions` and so on. They replace the defaults; `environment` is added to the construct's own.
   */
  readonly functionProps?: PassedProps;
  /** How long logs are kept. Default: two weeks. */
  readonly logRetention?: RetentionDays;
  /** What happens to log groups that are removed from the stack. Default: CDK's own, `RETAIN`. */
  readonly logRemovalPolicy?: RemovalPolicy;
}

/** What has a setting of its own here, and is therefore not passed through. */
type OwnSettings = 'timeout' | 'logGroup' | 'vpc' | 'vpcSubnets' | 'securityGroups' | 'environmentEncryption';

/** What is passed through to `lambda.Function`. */
export interface PassedProps extends Omit<FunctionOptions, OwnSettings> {
  /** Default: Node.js 24. Another one must be a Node.js runtime. */
  readonly runtime?: Runtime;
  /** Where it logs. Default: a group of its own. */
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

/** The settings of functions among other properties: what else these have must not reach a function. */
export function settingsOf(props: FunctionSettings): FunctionSettings {
  return Object.fromEntries(SETTINGS.map((name) => [name, props[name]]));
}

/** The name of a part, if names have a prefix; `undefined` leaves it to CloudFormation. */
export function physicalName(scope: Construct, prefix: string | undefined, part: string, most: number) {
  if (prefix === undefined) return undefined;
  const name = `${prefix}-${part.replace(/[^A-Za-z0-9_-]/g, '-')}`;
  if (Token.isUnresolved(prefix) || (/^[A-Za-z0-9_-]+$/.test(name) && name.length <= most)) return name;
  throw refusal(
    scope,
    `\`namePrefix\` must be letters, digits, \`-\` and \`_\`, and short enough for names of ${most} characters, but makes ` +
      `${show(name)}, which has ${name.length}.`,
  );
}
