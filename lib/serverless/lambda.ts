/** Helpers for a Lambda function's init phase, and for the context and the deadline of an invocation. */

import { realClock } from '../base/clock.js';
import type { TryOptions } from '../election/try-run/try-run.js';
import { shutdownMarginMs } from '../names/limits.js';

/** The part of the Lambda context that Tenure uses. */
export interface LambdaContext {
  /** The remaining time of the invocation, in ms. */
  getRemainingTimeInMillis(): number;
}

/** The context that Lambda passes to a handler. It can be used as the `Context` of `@types/aws-lambda`. */
export interface InvocationContext extends LambdaContext {
  /** The function's name. */
  functionName: string;
  /** The function's version, or `$LATEST`. */
  functionVersion: string;
  /** The ARN that was invoked, with its alias or version if it had one. */
  invokedFunctionArn: string;
  /** The function's memory in MB. */
  memoryLimitInMB: string;
  /** The id of the invocation. */
  awsRequestId: string;
  /** The function's log group. */
  logGroupName: string;
  /** The log stream of this execution environment. */
  logStreamName: string;
  /** The tenant, in a function with tenant isolation. */
  tenantId?: string | undefined;
  /** The Amazon Cognito identity of a mobile caller. */
  identity?: { cognitoIdentityId: string; cognitoIdentityPoolId: string } | undefined;
  /** The details that the calling application has sent. */
  clientContext?:
    | {
        client: Record<'installationId' | 'appTitle' | 'appVersionName' | 'appVersionCode' | 'appPackageName', string>;
        env: Record<'platformVersion' | 'platform' | 'make' | 'model' | 'locale', string>;
        custom?: Record<string, unknown>;
      }
    | undefined;
  /** Applies only to handlers with a callback. */
  callbackWaitsForEmptyEventLoop: boolean;
  /** @deprecated Return or throw instead. */
  done(error?: Error, result?: unknown): void;
  /** @deprecated Throw instead. */
  fail(error: Error | string): void;
  /** @deprecated Return instead. */
  succeed(result: unknown, more?: unknown): void;
}

/**
 * Creates SDK clients in the init phase, where a function has the most CPU. `open` makes what an invocation will make,
 * and that is never closed. Clients are shared while anything holds them, so every invocation then finds them ready.
 */
export function createClientsNow(open: () => Promise<unknown>): void {
  if (process.env.AWS_LAMBDA_FUNCTION_NAME === undefined) return; // a handler's tests may change the environment
  open().catch(() => {}); // an invocation reports an invalid environment
}

/**
 * A signal that aborts 10 s before the invocation times out, or a quarter of the remaining time before if that is less.
 * This leaves time to stop the work and release the lease. If the leader were cut off instead, the others would have to
 * wait for its lease to expire.
 */
export function shutdownSignal(context: LambdaContext): { readonly signal: AbortSignal; cancel(): void } {
  const leftMs = context.getRemainingTimeInMillis();
  const controller = new AbortController();
  const cancel = realClock.after(leftMs - shutdownMarginMs(leftMs), () => controller.abort());
  return { signal: controller.signal, cancel };
}

/**
 * The options of a `tryRun` that `signal` ends. Work that ignores the signal is not given more time: the handler returns
 * when the lease ends. Another candidate may lead by then, and later invocations thaw the work unless the process exits.
 */
export const untilShutdown = (signal: AbortSignal): TryOptions => ({ signal, drainMs: 0 });
