/** The user's folder, which is also the root module, and a shell in it. */
import { cpSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { Election } from '../../../lib/index.js';
import type { Cloud } from '../aws/cloud.js';
import { type Group, runGroup, startGroup } from '../aws/processes.js';
import type { Report } from '../aws/report.js';

/** Must arrive unchanged in a payload. */
export const TEXT = `"a" 'b' \${var.name} \${AWS_REGION} %{if} \\n`;
/** Has each kind of character that AWS allows. */
export const TAG = 'Zürich 1_.:/=+-@';
export const TENURE = 'node_modules/.bin/tenure';
/** Waits for several ticks, without loading the emulator. */
export const PATIENTLY = { limitMs: 240_000, everyMs: 2_000 };

const COMMAND_LIMIT_MS = 10 * 60_000;
const SERVICES = 'cloudwatch dynamodb ecs events iam kms lambda logs scheduler sns sqs sts'.split(' ');

type JobOutputs = Record<'table_name' | 'job_function_name' | 'log_group_name', string>;

/** The output of `project/suite.tf`. */
type Outputs = Record<'election' | 'locks' | 'private', Record<'table_name' | 'api_url', string>> &
  Record<'job' | 'healthy' | 'broken' | 'container', JobOutputs> &
  Record<'boundary_arn' | 'candidate_role' | 'cluster_arn' | 'echo_arn' | 'key_arn', string>;

/** A resource, as the provider last read it from the account. */
export interface Resource {
  readonly module: string;
  readonly type: string;
  readonly name: string;
  readonly attributes: Readonly<Record<string, unknown>>;
}

export interface State {
  readonly outputs: Outputs;
  /** Those of Tenure's modules. */
  readonly resources: readonly Resource[];
}

interface StoredState {
  outputs: { suite: { value: Outputs } };
  resources: { module?: string; mode: string; type: string; name: string; instances: Pick<Resource, 'attributes'>[] }[];
}

export class Project {
  readonly folder: string;

  constructor(
    readonly cloud: Cloud,
    readonly report: Report,
    private readonly env: NodeJS.ProcessEnv,
  ) {
    this.folder = join(cloud.folder, 'project');
    mkdirSync(this.folder, { recursive: true });
    const endpoints = Object.fromEntries(SERVICES.map((service) => [service, this.cloud.emulator.endpoint]));
    const provider = { aws: { skip_metadata_api_check: true, endpoints } };
    writeFileSync(join(this.folder, 'emulator.tf.json'), JSON.stringify({ provider }));
  }

  /**
   * Runs shell commands, with `args` as `$1` and so on, and returns their output.
   * @throws Error as soon as one fails
   */
  run(script: string, ...args: string[]): Promise<string> {
    return runGroup(script, 'sh', ['-ec', script, 'sh', ...args], { ...this.#options({}), limitMs: COMMAND_LIMIT_MS });
  }

  /** Checks that shell commands succeed. */
  async check(what: string, script: string): Promise<void> {
    const failure = await this.run(script).then(() => undefined, String);
    this.report.check(what, failure === undefined, failure);
  }

  start(file: string, args: readonly string[], env: NodeJS.ProcessEnv): Group {
    return startGroup(file, args, this.#options(env));
  }

  /** Adds the suite's own resources to the tutorial's. */
  async addSuite(): Promise<void> {
    cpSync(fileURLToPath(new URL('project', import.meta.url)), this.folder, { recursive: true });
    this.setVariable('text', TEXT);
    this.setVariable('tag', TAG);
    await this.run('python3 -m zipfile -c echo.zip echo.py');
    for (const kind of ['election', 'container-job'])
      await this.run(`${TENURE} template "$1" --format terraform --out "modules/$1"`, kind);
  }

  setVariable(name: string, value: string): void {
    writeFileSync(join(this.folder, `${name}.auto.tfvars.json`), JSON.stringify({ [name]: value }));
  }

  /** An observer of a deployed election or job. */
  election(name: string, tableName: string): Election {
    return new Election({ name, tableName, client: this.cloud.dynamodb });
  }

  state(): State {
    const stored: StoredState = JSON.parse(readFileSync(join(this.folder, 'terraform.tfstate'), 'utf8'));
    const resources = stored.resources.flatMap(({ module, mode, type, name, instances }) =>
      module && mode === 'managed' ? instances.map(({ attributes }) => ({ module, type, name, attributes })) : [],
    );
    return { outputs: stored.outputs.suite.value, resources };
  }

  #options(env: NodeJS.ProcessEnv): { cwd: string; env: NodeJS.ProcessEnv; log: string } {
    const log = join(this.cloud.folder, 'commands.log');
    return { cwd: this.folder, env: { ...this.cloud.env(), ...this.env, ...env }, log };
  }
}

export const resourcesOf = ({ resources }: State, module: string, type?: string): Resource[] =>
  resources.filter((one) => one.module === `module.${module}` && (type === undefined || one.type === type));
