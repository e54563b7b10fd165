/** A Lambda function. Each execution environment is a process that serves one invocation at a time, and is frozen in between. */
import { appendFileSync, cpSync, existsSync } from 'node:fs';
import { join } from 'node:path';
import type { Account } from '../account.js';
import type { Outcome } from '../process/messages.js';
import type { VirtualProcess } from '../process/virtual-process.js';
import { scratchFolder } from '../scratch.js';
import type { Resource } from '../template.js';
import { MINUTE } from '../timeline.js';

export interface FunctionProperties {
  readonly Handler: string;
  readonly Role: string;
  readonly Runtime: string;
  readonly Timeout?: number;
  readonly MemorySize?: number;
  readonly ReservedConcurrentExecutions?: number;
  readonly Environment?: { readonly Variables: Record<string, string> };
  readonly LoggingConfig?: {
    readonly LogGroup?: string;
    readonly LogFormat?: string;
    readonly ApplicationLogLevel?: string;
  };
  readonly DeadLetterConfig?: { readonly TargetArn: string };
}

interface InvokeConfig {
  readonly FunctionName?: string;
  readonly MaximumRetryAttempts?: number;
  readonly MaximumEventAgeInSeconds?: number;
  readonly DestinationConfig?: { readonly OnFailure?: { readonly Destination: string } };
}

const THROTTLED = { error: 'Rate exceeded' };
const COLD_START_MS = 300;
const INIT_TIMEOUT_MS = 10_000;
/** AWS does not say how long it keeps an idle environment. */
const MAX_IDLE_MS = 10 * MINUTE;

export class LambdaFunction {
  readonly logGroup: string;
  /** The invocations that have ended. */
  readonly invocations: (Outcome & { readonly startedAt: number; readonly endedAt: number })[] = [];
  #code: string;
  readonly #variables: Record<string, string>;
  /** The environments that may serve another invocation. */
  readonly #current = new Set<VirtualProcess>();
  #idle: { readonly environment: VirtualProcess; readonly since: number }[] = [];
  readonly #busy = new Set<VirtualProcess>();

  constructor(
    private readonly account: Account,
    readonly resource: Resource<FunctionProperties>,
  ) {
    this.logGroup = resource.properties.LoggingConfig?.LogGroup ?? `/aws/lambda/${resource.name}`;
    this.#code = resource.asset;
    this.#variables = { ...resource.properties.Environment?.Variables };
  }

  get role(): string {
    return this.resource.properties.Role;
  }

  get logLevel(): string | undefined {
    return this.resource.properties.LoggingConfig?.ApplicationLogLevel;
  }

  /** The environments that are serving an invocation. */
  get running(): VirtualProcess[] {
    return [...this.#busy];
  }

  /** Sets variables in all environments, even in running ones. Work that reads them can be told to fail. */
  setVariables(variables: Record<string, string>): void {
    Object.assign(this.#variables, variables);
    for (const environment of this.#busy) environment.send({ is: 'environment', variables });
  }

  /** Makes the next invocation a cold start. Running invocations go on. */
  recycle(): void {
    for (const { environment } of this.#idle.splice(0)) environment.kill();
    this.#current.clear();
  }

  /** Deploys a bundle that differs in a comment, with these variables. */
  update(variables: Record<string, string> = {}): void {
    const code = scratchFolder();
    cpSync(this.#code, code, { recursive: true });
    this.#code = code;
    appendFileSync(this.#entry().file, '\n// updated\n');
    Object.assign(this.#variables, variables);
    this.recycle();
  }

  /** Resolves once enough of the account's time has passed. */
  async invoke(event: unknown): Promise<Outcome> {
    const { account, resource } = this;
    if (this.#busy.size >= (resource.properties.ReservedConcurrentExecutions ?? Infinity)) {
      this.#put({ Throttles: 1 }, account.now);
      return THROTTLED;
    }
    const startedAt = account.now;
    const warm = this.#takeWarm();
    const environment = warm ?? this.#start();
    this.#busy.add(environment);
    this.#put({ ConcurrentExecutions: this.#busy.size }, startedAt);
    const loaded = warm ? { result: null } : await this.#load(environment);
    const outcome = 'error' in loaded ? loaded : await this.#call(environment, event);
    this.#busy.delete(environment);
    if (environment.isAlive && this.#current.has(environment)) this.#idle.push({ environment, since: account.now });
    else environment.kill();
    // Lambda reports an invocation when it ends, with the time at which it began.
    const Duration = account.now - startedAt;
    this.#put({ Invocations: 1, Errors: Number('error' in outcome), Throttles: 0, Duration }, startedAt);
    this.invocations.push({ ...outcome, startedAt, endedAt: account.now });
    return outcome;
  }

  /** An asynchronous invocation: retried after one minute and after two more, and then given up. A throttled one waits. */
  async invokeAsync(event: unknown): Promise<void> {
    const { account, resource } = this;
    const configs = account.resources<InvokeConfig>('Lambda::EventInvokeConfig').map(({ properties }) => properties);
    const config = configs.find(({ FunctionName }) => FunctionName === resource.name) ?? {};
    const { MaximumRetryAttempts = 2, MaximumEventAgeInSeconds = 21_600, DestinationConfig } = config;
    const expiresAt = account.now + 1_000 * MaximumEventAgeInSeconds;
    for (let attempt = 1; account.now <= expiresAt; attempt += 1) {
      const outcome = await this.#invokeWhenFree(event, expiresAt);
      if ('result' in outcome) return;
      if (outcome === THROTTLED || attempt > MaximumRetryAttempts) break;
      await account.timeline.sleep(attempt * MINUTE);
    }
    this.#put({ AsyncEventsDropped: 1 }, account.now);
    for (const arn of [DestinationConfig?.OnFailure?.Destination, resource.properties.DeadLetterConfig?.TargetArn])
      if (arn !== undefined) account.queue(arn).send(JSON.stringify(event));
  }

  /** Throttling uses up no retries. The delays grow from a second to five minutes, until the event is too old. */
  async #invokeWhenFree(event: unknown, expiresAt: number): Promise<Outcome> {
    for (let delayMs = 1_000; ; delayMs = Math.min(2 * delayMs, 5 * MINUTE)) {
      const outcome = await this.invoke(event);
      if (outcome !== THROTTLED || this.account.now + delayMs > expiresAt) return outcome;
      await this.account.timeline.sleep(delayMs);
    }
  }

  #takeWarm(): VirtualProcess | undefined {
    const isFresh = ({ since }: { since: number }) => this.account.now - since <= MAX_IDLE_MS;
    for (const idle of this.#idle) if (!isFresh(idle)) idle.environment.kill();
    this.#idle = this.#idle.filter(isFresh);
    return this.#idle.pop()?.environment;
  }

  #entry(): { file: string; handler: string } {
    const [stem, handler] = this.resource.properties.Handler.split('.') as [string, string];
    const files = ['mjs', 'js', 'cjs'].map((extension) => join(this.#code, `${stem}.${extension}`));
    return { file: files.find(existsSync)!, handler };
  }

  #start(): VirtualProcess {
    const { name, properties } = this.resource;
    const environment = {
      ...this.#variables,
      AWS_EXECUTION_ENV: `AWS_Lambda_${properties.Runtime}`,
      AWS_LAMBDA_FUNCTION_NAME: name,
      AWS_LAMBDA_FUNCTION_VERSION: '$LATEST',
      AWS_LAMBDA_FUNCTION_MEMORY_SIZE: `${properties.MemorySize ?? 128}`,
      AWS_LAMBDA_INITIALIZATION_TYPE: 'on-demand',
      AWS_LAMBDA_LOG_GROUP_NAME: this.logGroup,
      AWS_LAMBDA_LOG_STREAM_NAME: `[$LATEST]${this.account.newId().replaceAll('-', '')}`,
      ...(this.logLevel && { AWS_LAMBDA_LOG_LEVEL: this.logLevel }),
      LAMBDA_TASK_ROOT: this.#code,
    };
    const started = this.account.start(this, { ...this.#entry(), environment });
    this.#current.add(started);
    return started;
  }

  async #load(environment: VirtualProcess): Promise<Outcome> {
    const outcome = await this.#outcomeOf(environment, INIT_TIMEOUT_MS);
    if ('error' in outcome) environment.kill();
    await this.account.timeline.sleep(COLD_START_MS);
    return outcome;
  }

  #call(environment: VirtualProcess, event: unknown): Promise<Outcome> {
    const { name, arn, properties } = this.resource;
    const timeoutMs = 1_000 * (properties.Timeout ?? 3);
    const context = {
      awsRequestId: this.account.newId(),
      functionName: name,
      functionVersion: '$LATEST',
      invokedFunctionArn: arn,
      logGroupName: this.logGroup,
    };
    environment.thaw({ is: 'environment', variables: this.#variables });
    environment.send({ is: 'invoke', event, context, deadline: this.account.now + timeoutMs });
    return this.#outcomeOf(environment, timeoutMs);
  }

  #outcomeOf(environment: VirtualProcess, timeoutMs: number): Promise<Outcome> {
    return new Promise((resolve) => {
      const end = (outcome: Outcome) => {
        cancel();
        environment.freeze();
        resolve(outcome);
      };
      const abort = (error: string) => {
        environment.kill();
        this.account.logs.write(this.logGroup, error);
        end({ error });
      };
      const cancel = this.account.timeline.after(timeoutMs, () =>
        abort(`Task timed out after ${timeoutMs / 1_000} seconds`),
      );
      environment.onOutcome = end;
      environment.onExit = (status) => abort(`Runtime exited with error: exit status ${status}`);
    });
  }

  #put(values: Record<string, number>, at: number): void {
    for (const [name, value] of Object.entries(values))
      this.account.metrics.put('AWS/Lambda', name, { FunctionName: this.resource.name }, value, at);
  }
}
