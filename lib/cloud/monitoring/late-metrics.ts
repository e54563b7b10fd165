/** Lambda reports an invocation's metrics at its end, but dates them by its start. An alarm must look back that far. */
import { CfnFunction, type IFunction } from 'aws-cdk-lib/aws-lambda';
import { Token } from 'aws-cdk-lib/core';
import { MAX_FUNCTION_TIMEOUT_S } from '../../names/limits.js';
import { propertyOverridesOf } from '../shared/cdk-internals.js';

const LAMBDA_DEFAULT_TIMEOUT_S = 3;
/** For the metrics to arrive, and for the alarm to see them. */
const MARGIN_MINUTES = 5;

/** How long an invocation can last. That is Lambda's limit if synthesis does not know the function's timeout. */
export function timeoutMinutesOf(fn: IFunction): number {
  const resource = fn.node.defaultChild;
  if (!(resource instanceof CfnFunction)) return MAX_FUNCTION_TIMEOUT_S / 60;
  const overrides: { Timeout?: unknown } = propertyOverridesOf(resource);
  const seconds = overrides.Timeout ?? resource.timeout ?? LAMBDA_DEFAULT_TIMEOUT_S;
  const isKnown = typeof seconds === 'number' && !Token.isUnresolved(seconds);
  return Math.ceil((isKnown ? seconds : MAX_FUNCTION_TIMEOUT_S) / 60);
}

/** A window of at least `minMinutes` that holds the metrics of an invocation that has timed out. */
export const windowMinutesOf = (fn: IFunction, minMinutes: number): number =>
  Math.max(minMinutes, timeoutMinutesOf(fn) + MARGIN_MINUTES);
