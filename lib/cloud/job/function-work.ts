/** A job whose work is an existing Lambda function: its properties, their checks, and the invoker's settings. */
import { CfnFunction, type IAlias, type IFunction, type IVersion } from 'aws-cdk-lib/aws-lambda';
import { CfnResource, type Duration, Stack, Token } from 'aws-cdk-lib/core';
import type { Construct } from 'constructs';
import { ENVIRONMENT } from '../../names/environment.js';
import { valueVariable } from '../../names/job-container.js';
import { type FunctionTarget, TIMEOUT_ADVICE, VALUE_KEY } from '../../names/job-function.js';
import { shutdownMarginMs } from '../../names/limits.js';
import { show, synthesisError } from '../shared/errors.js';
import { permit } from '../shared/permit.js';
import { propertiesOf } from '../shared/resolving.js';
import type { Known } from '../shared/unknown-props.js';

/**
 * An existing Lambda function, of any runtime, as the work of a {@link ScheduledJob}.
 *
 * From another stack, pass the function or an alias. The ARN of `currentVersion` changes with the code, and
 * CloudFormation cannot update an export that is in use.
 *
 * The longer timeouts of Lambda Managed Instances do not help, because they apply only to asynchronous calls and event
 * source mappings.
 */
export interface FunctionWork {
  /**
   * The function, alias or version, which may be imported. Each try invokes it once, by default with the event
   * `{ job, firing, tries, term, payload }`. Keep its timeout 80 s below the job's; 15 s is the minimum.
   */
  readonly function: IFunction;
  /** The event's `payload`: a JSON value of up to about 3 KB, whose strings may be tokens. Pass the value, not its JSON text. Default `null`. */
  readonly payload?: unknown;
  /**
   * The whole event, sent exactly as given, for a handler that expects the event of its old schedule. Pass the value,
   * not its JSON text. It has the limits of `payload`, and excludes it. Default `{ job, firing, tries, term, payload }`.
   */
  readonly event?: unknown;
}

export const FUNCTION_WORK: Known<FunctionWork> = { function: true, payload: true, event: true };

/** The time in which the invoker acquires the lease and reads the function's timeout. */
const START_MS = 5_000;

/** Beside another kind of work, `function` is an unknown property, which causes a warning. */
export const isFunctionWork = (work: unknown): work is FunctionWork =>
  typeof work === 'object' &&
  work !== null &&
  'function' in work &&
  work.function !== undefined &&
  !['entry', 'taskDefinition', 'family'].some((name) => (work as Record<string, unknown>)[name] !== undefined);

/** The parts of the job's own function that depend on its work. */
export function invokerOf(scope: Construct, work: FunctionWork, timeout: Duration) {
  if (typeof work.function?.functionArn !== 'string') {
    throw synthesisError(
      scope,
      `\`work.function\` must be a Lambda function, but has the type ${typeof work.function}. Import an ARN with ` +
        '`Function.fromFunctionArn()`.',
    );
  }
  scope.node.addValidation({ validate: () => timeoutErrors(work.function, timeout.toMilliseconds()) });
  const stack = Stack.of(scope);
  const target: FunctionTarget = { arn: work.function.functionArn, urlSuffix: stack.urlSuffix };
  const environment = { [ENVIRONMENT.jobFunction]: stack.toJsonString(target), ...eventVariables(scope, work) };
  return { file: 'function-job', timeout, environment } as const;
}

/** CDK's `grantInvoke()` would also allow every version, and refuses some imported functions. */
export function grantFunction(invoker: IFunction, work: FunctionWork): void {
  const actions = ['lambda:GetFunctionConfiguration', 'lambda:InvokeFunction'];
  permit({ scope: invoker, grantee: invoker, actions, resourceArns: [work.function.functionArn] });
}

function eventVariables(scope: Construct, { payload = null, event }: FunctionWork): Record<string, string> {
  if (payload !== null && event !== undefined) {
    throw synthesisError(
      scope,
      '`work.event` excludes `work.payload`, but both are set. Keep `event` to send exactly that value, or `payload` ' +
        'to send it in `{ job, firing, tries, term, payload }`.',
    );
  }
  if (event !== undefined) return jsonVariables(scope, ENVIRONMENT.jobEvent, 'work.event', event);
  return payload === null ? {} : jsonVariables(scope, ENVIRONMENT.jobPayload, 'work.payload', payload);
}

function jsonVariables(scope: Construct, variable: string, property: string, given: unknown): Record<string, string> {
  const tokens: string[] = [];
  const encode = (value: unknown, path: string, parents: readonly unknown[]): unknown => {
    // CloudFormation cannot escape a string for JSON, so each one gets a variable of its own.
    if (typeof value === 'string' && Token.isUnresolved(value)) return { [VALUE_KEY]: tokens.push(value) - 1 };
    if (Token.isUnresolved(value)) {
      throw synthesisError(
        scope,
        `\`${path}\` is a token, but no string. Use \`Tokenization.stringifyNumber()\` or \`Fn.join()\`.`,
      );
    }
    if (isScalar(value)) return value;
    if (parents.includes(value)) throw synthesisError(scope, `\`${path}\` must be JSON, but contains itself.`);
    const within = [...parents, value];
    if (Array.isArray(value)) return value.map((item, index) => encode(item ?? null, `${path}[${index}]`, within));
    if (!isPlainObject(value)) {
      const found = typeof value === 'number' ? show(value) : `a ${Object(value).constructor.name}`;
      throw synthesisError(scope, `\`${path}\` must be JSON, but is ${found}. Pass a string or a plain object.`);
    }
    const entries = Object.entries(value as object).filter(([, item]) => item !== undefined);
    return Object.fromEntries(entries.map(([name, item]) => [name, encode(item, `${path}.${name}`, within)]));
  };
  const json = JSON.stringify(encode(given, property, []));
  const values = tokens.map((token, index) => [valueVariable(index), token]);
  return { [variable]: json, ...Object.fromEntries(values) };
}

/** Under Jest, `Object.prototype` may be that of another realm. */
const isPlainObject = (value: unknown): boolean =>
  Object.getPrototypeOf(Object.getPrototypeOf(value) ?? value) === null;

const isScalar = (value: unknown): boolean =>
  value === null || typeof value === 'string' || typeof value === 'boolean' || Number.isFinite(value);

/** The invoker checks the same before each try, also for a function that this app does not define. */
function timeoutErrors(work: IFunction, jobTimeoutMs: number): string[] {
  const resource = resourceOf(work);
  const seconds: unknown = resource && propertiesOf(resource).Timeout;
  const maxSeconds = Math.floor((jobTimeoutMs - shutdownMarginMs(jobTimeoutMs) - START_MS) / 1000);
  if (typeof seconds !== 'number' || seconds <= maxSeconds) return [];
  return [
    `The timeout of \`work.function\` is ${seconds} s, but the job can wait only ${maxSeconds} s. ${TIMEOUT_ADVICE}`,
  ];
}

/** An imported version has no resource, and may have another timeout than its function has now. */
function resourceOf(work: IFunction): CfnResource | undefined {
  const resource = work.node.defaultChild;
  if (!CfnResource.isCfnResource(resource)) return undefined;
  if (resource.cfnResourceType === 'AWS::Lambda::Alias') return resourceOf((work as IAlias).version);
  if (resource.cfnResourceType === 'AWS::Lambda::Version') return resourceOf((work as IVersion).lambda);
  return resource.cfnResourceType === CfnFunction.CFN_RESOURCE_TYPE_NAME ? resource : undefined;
}
