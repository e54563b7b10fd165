/** Access to the emulator or a real account: an administrator, SDK clients, and the stock CDK CLI. */
import { join } from 'node:path';
import {
  CloudFormationClient,
  DescribeStacksCommand,
  ListStackResourcesCommand,
  type StackResourceSummary,
} from '@aws-sdk/client-cloudformation';
import { DynamoDBClient, type DynamoDBClientConfig } from '@aws-sdk/client-dynamodb';
import { EventBridgeClient } from '@aws-sdk/client-eventbridge';
import { InvokeCommand, LambdaClient } from '@aws-sdk/client-lambda';
import { SQSClient } from '@aws-sdk/client-sqs';
import { packageRoot } from '../../../lib/base/package-root.js';
import { withoutAws } from '../../support/python.js';
import type { Emulator } from './emulator.js';
import { runGroup } from './processes.js';
import { type Account, type Credentials, query, REGION, ROOT_CREDENTIALS, texts } from './signed.js';

const CDK = join(packageRoot(), 'node_modules', '.bin', 'cdk');
/** The emulator's only account, unless others are made. */
const ACCOUNT = '000000000000';
const CDK_LIMIT_MS = 5 * 60_000;
/** A real deployment is slow. */
const AWS_CDK_LIMIT_MS = 30 * 60_000;
const ALLOW_ALL = { Version: '2012-10-17', Statement: [{ Effect: 'Allow', Action: '*', Resource: '*' }] };

/** The app's settings, each passed as `--context name=value`. */
export type Context = Readonly<Record<string, string>>;

/** The SDK settings and the environment that reach an account. */
interface Access {
  readonly client: Pick<DynamoDBClientConfig, 'endpoint' | 'region' | 'credentials' | 'requestHandler'>;
  readonly env: NodeJS.ProcessEnv;
  readonly region: string;
}

export class Cloud {
  readonly dynamodb: DynamoDBClient;
  readonly sqs: SQSClient;
  readonly lambda: LambdaClient;
  readonly events: EventBridgeClient;
  readonly formation: CloudFormationClient;
  /** For requests to services that no SDK client is installed for. */
  readonly account: Account;
  /** When the deletion of each stack began. */
  readonly deletions = new Map<string, number>();

  private constructor(
    readonly folder: string,
    private readonly access: Access,
    private readonly emulated?: Emulator,
  ) {
    const config = access.client;
    this.dynamodb = new DynamoDBClient(config);
    this.sqs = new SQSClient(config);
    this.lambda = new LambdaClient(config);
    this.events = new EventBridgeClient(config);
    // Nothing else limits the time of a removal, which Ctrl-C does not end.
    const limits = { connectionTimeout: 10_000, requestTimeout: 30_000, throwOnRequestTimeout: true };
    this.formation = new CloudFormationClient({ requestHandler: limits, ...config });
    this.account = {
      endpoint: access.env.AWS_ENDPOINT_URL || undefined,
      agent: emulated?.agent,
      region: access.region,
      credentials: () => this.formation.config.credentials(),
    };
  }

  /** Creates an administrator, because the root user cannot assume roles. */
  static async open(emulator: Emulator, folder: string): Promise<Cloud> {
    return Cloud.#emulated(emulator, folder, await makeUser(emulator, 'e2e', ALLOW_ALL));
  }

  /** A real account, found through the environment as the SDK and the CLI would. */
  static ofAws(folder: string, region: string, profile?: string): Cloud {
    if (profile !== undefined) {
      process.env.AWS_PROFILE = profile;
      for (const name of ['AWS_ACCESS_KEY_ID', 'AWS_SECRET_ACCESS_KEY', 'AWS_SESSION_TOKEN']) delete process.env[name];
    }
    const env = { ...process.env, AWS_REGION: region, CDK_DISABLE_CLI_TELEMETRY: 'true', NO_COLOR: '1' };
    return new Cloud(folder, { client: { region }, env, region });
  }

  static #emulated(emulator: Emulator, folder: string, credentials: Credentials): Cloud {
    const { endpoint, agent } = emulator;
    const client = { endpoint, region: REGION, credentials, requestHandler: { httpsAgent: agent } };
    const access = { client, env: environmentOf(emulator, credentials), region: REGION };
    return new Cloud(folder, access, emulator);
  }

  /** Whether the account is emulated. Use it to say why a check is `unchecked`, and never to pass one. */
  get isEmulated(): boolean {
    const { endpoint } = this.account;
    return endpoint !== undefined && new URL(endpoint).hostname === '127.0.0.1';
  }

  /** The emulator's processes and files. The run for an account has no access to them, even on the emulator. */
  get emulator(): Emulator {
    if (this.emulated === undefined) throw new Error('This can be asked of the emulator, and not of a real account.');
    return this.emulated;
  }

  /** The same account, for a user without permissions. */
  async stranger(): Promise<Cloud> {
    return Cloud.#emulated(this.emulator, this.folder, await makeUser(this.emulator, 'stranger'));
  }

  /** The same account, for a user with only this managed policy. */
  async userWith(UserName: string, PolicyArn: string): Promise<Cloud> {
    const credentials = await makeUser(this.emulator, UserName);
    await query(this.account, 'iam', '2010-05-08', { Action: 'AttachUserPolicy', UserName, PolicyArn });
    return Cloud.#emulated(this.emulator, this.folder, credentials);
  }

  /** The temporary credentials of a role. */
  async assume(roleArn: string): Promise<Credentials> {
    const input = { Action: 'AssumeRole', RoleArn: roleArn, RoleSessionName: 'e2e' };
    const answer = await query(this.account, 'sts', '2011-06-15', input);
    const [accessKeyId, secretAccessKey, sessionToken] = ['AccessKeyId', 'SecretAccessKey', 'SessionToken'].map(
      (element) => texts(answer, element)[0],
    );
    if (accessKeyId && secretAccessKey && sessionToken) return { accessKeyId, secretAccessKey, sessionToken };
    throw new Error(`The emulator gave no credentials for ${roleArn}: ${answer}`);
  }

  /** The environment for a child process that uses this account. */
  env(): NodeJS.ProcessEnv {
    return this.access.env;
  }

  /** Runs `cdk bootstrap`, without the app. */
  async bootstrap(): Promise<void> {
    const log = join(this.folder, 'cdk-bootstrap.log');
    const args = ['bootstrap', `aws://${ACCOUNT}/${REGION}`, '--ci', '--no-notices'];
    await runGroup('cdk bootstrap', CDK, args, { cwd: this.folder, env: this.env(), log, limitMs: CDK_LIMIT_MS });
  }

  /** Runs the stock CDK CLI in the repository, or in the folder of another app, and returns its output. */
  async cdk(command: string, args: readonly string[], context: Context = {}, cwd = packageRoot()): Promise<string> {
    const settings = Object.entries(context).flatMap(([name, value]) => ['--context', `${name}=${value}`]);
    const name = [command, context.stackName].filter(Boolean).join('-');
    const all = [command, ...args, ...settings, '--output', this.#assembly(name), '--ci', '--no-notices'];
    const log = join(this.folder, `cdk-${name}.log`);
    const limitMs = this.emulated ? CDK_LIMIT_MS : AWS_CDK_LIMIT_MS;
    return runGroup(`cdk ${command}`, CDK, all, { cwd, env: this.env(), log, limitMs });
  }

  /** Synthesises an app, and returns the folder of its assembly. */
  async synth(app: string, context: Context): Promise<string> {
    await this.cdk('synth', ['--quiet', '--app', app], context);
    return this.#assembly(`synth-${context.stackName}`);
  }

  /** Runs `cdk destroy` on the deployed assembly, which avoids another synthesis. */
  async destroy(stackName: string): Promise<void> {
    this.deletions.set(stackName, Date.now());
    await this.cdk('destroy', ['--force', '--app', this.#assembly(`deploy-${stackName}`)], { stackName });
  }

  #assembly(name: string): string {
    return join(this.folder, `cdk.out-${name}`);
  }

  async resourcesOf(stackName: string): Promise<StackResourceSummary[]> {
    const all: StackResourceSummary[] = [];
    let NextToken: string | undefined;
    do {
      const page = await this.formation.send(new ListStackResourcesCommand({ StackName: stackName, NextToken }));
      all.push(...(page.StackResourceSummaries ?? []));
      NextToken = page.NextToken;
    } while (NextToken !== undefined);
    return all;
  }

  async outputsOf(stackName: string): Promise<Record<string, string>> {
    const { Stacks = [] } = await this.formation.send(new DescribeStacksCommand({ StackName: stackName }));
    return Object.fromEntries((Stacks[0]?.Outputs ?? []).map((one) => [one.OutputKey ?? '', one.OutputValue ?? '']));
  }

  /** Invokes a function and waits for its result. */
  async invoke<T>(functionName: string, event: unknown): Promise<{ result: T; ms: number }> {
    const startedAt = performance.now();
    const { Payload, FunctionError } = await this.lambda.send(
      new InvokeCommand({ FunctionName: functionName, Payload: JSON.stringify(event) }),
    );
    const text = Payload === undefined ? '' : Buffer.from(Payload).toString();
    if (FunctionError !== undefined) throw new Error(`${functionName} failed (${FunctionError}): ${text}`);
    return { result: (text === '' ? undefined : JSON.parse(text)) as T, ms: performance.now() - startedAt };
  }

  /** Invokes a function without waiting for it, as an event rule does. */
  async wake(functionName: string): Promise<void> {
    await this.lambda.send(
      new InvokeCommand({ FunctionName: functionName, InvocationType: 'Event', Payload: JSON.stringify({}) }),
    );
  }
}

/** The environment for a child process that must reach only the emulator. */
const environmentOf = ({ endpoint, ca }: Emulator, credentials: Credentials): NodeJS.ProcessEnv => ({
  ...withoutAws(),
  AWS_ENDPOINT_URL: endpoint,
  AWS_REGION: REGION,
  AWS_ACCESS_KEY_ID: credentials.accessKeyId,
  AWS_SECRET_ACCESS_KEY: credentials.secretAccessKey,
  // Hides the user's profiles.
  AWS_CONFIG_FILE: '/dev/null',
  AWS_SHARED_CREDENTIALS_FILE: '/dev/null',
  AWS_EC2_METADATA_DISABLED: 'true',
  NODE_EXTRA_CA_CERTS: ca,
  // The CLI checks this variable before those of other programs.
  AWS_CA_BUNDLE: ca,
  CDK_DISABLE_CLI_TELEMETRY: 'true',
  NO_COLOR: '1',
});

async function makeUser(emulator: Emulator, name: string, policy?: object): Promise<Credentials> {
  const { endpoint, agent } = emulator;
  const root: Account = { endpoint, agent, region: REGION, credentials: async () => ROOT_CREDENTIALS };
  const iam = (input: Record<string, string>) => query(root, 'iam', '2010-05-08', { ...input, UserName: name });
  await iam({ Action: 'CreateUser' });
  if (policy !== undefined) {
    await iam({ Action: 'PutUserPolicy', PolicyName: 'all', PolicyDocument: JSON.stringify(policy) });
  }
  const key = await iam({ Action: 'CreateAccessKey' });
  const [accessKeyId, secretAccessKey] = [texts(key, 'AccessKeyId')[0], texts(key, 'SecretAccessKey')[0]];
  if (!accessKeyId || !secretAccessKey) throw new Error(`The emulator gave no access key for ${name}: ${key}`);
  return { accessKeyId, secretAccessKey };
}
