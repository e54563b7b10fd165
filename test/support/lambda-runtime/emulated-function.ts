/** A function of a template on Lambda's own runtime. An invocation takes an idle environment, or starts another. */
import type { FunctionProperties } from '../account/services/lambda.js';
import { queueUrl, type Resource } from '../account/template.js';
import { ACCOUNT } from '../dynamo-rules/policy.js';
import { Environment } from './environment.js';
import type { Runtime } from './install.js';

export class EmulatedFunction {
  readonly environments: Environment[] = [];
  /** Those of the environments that start from now on. */
  readonly variables: Record<string, string>;
  readonly #client: string[];

  /** @param endpoint serves all of its requests to AWS */
  constructor(
    private readonly runtime: Runtime,
    readonly resource: Resource<FunctionProperties>,
    endpoint: string,
  ) {
    const { Environment, LoggingConfig, MemorySize = 128, Runtime, Timeout = 3 } = resource.properties;
    if (Runtime === 'nodejs26.x') this.#client = [runtime.node, runtime.client];
    else if (Runtime === 'python3.15' && runtime.python) this.#client = [runtime.python, '-B', '-m', 'awslambdaric'];
    else throw new Error(`Expected ${resource.path} to run on an installed runtime, but got ${Runtime}.`);
    // The SDK would send a message to the host in its queue's URL.
    const queues = new URL(queueUrl('')).origin;
    const own = Object.entries(Environment?.Variables ?? {}).map(([name, text]) => [
      name,
      text.replace(queues, endpoint),
    ]);
    this.variables = {
      ...Object.fromEntries(own),
      AWS_ENDPOINT_URL: endpoint,
      AWS_ENDPOINT_URL_DYNAMODB: endpoint,
      AWS_REGION: ACCOUNT.region,
      AWS_ACCESS_KEY_ID: 'local',
      AWS_SECRET_ACCESS_KEY: 'local',
      AWS_EC2_METADATA_DISABLED: 'true',
      AWS_EXECUTION_ENV: `AWS_Lambda_${Runtime}`,
      AWS_LAMBDA_FUNCTION_NAME: resource.name,
      AWS_LAMBDA_FUNCTION_MEMORY_SIZE: `${MemorySize}`,
      AWS_LAMBDA_FUNCTION_TIMEOUT: `${Timeout}`,
      AWS_LAMBDA_LOG_FORMAT: LoggingConfig?.LogFormat ?? 'Text',
    };
  }

  invoke(event: unknown): Promise<unknown> {
    return (this.environments.find(({ isBusy }) => !isBusy) ?? this.#start()).invoke(event);
  }

  #start(): Environment {
    const { asset, properties } = this.resource;
    const variables = { ...this.variables };
    const code = { client: this.#client, folder: asset, handler: properties.Handler, variables };
    const environment = new Environment(this.runtime, code);
    this.environments.push(environment);
    return environment;
  }
}
