/** Keeps the alarms of a new stack quiet while it starts. CloudWatch warms an alarm up only once, when it is created. */
import type { CfnAlarm } from 'aws-cdk-lib/aws-cloudwatch';
import * as core from 'aws-cdk-lib/core';

/** How long a new alarm waits before it is evaluated. */
export interface WarmUp {
  /** It waits for one evaluation window if that is longer. */
  readonly minutes: number;
  /** Whether it keeps waiting once data has filled its evaluation window. */
  readonly isFixed?: boolean;
}

/** CloudFormation creates an alarm at once, and may then need minutes for a VPC and an ECS service. */
export const UNTIL_DATA: WarmUp = { minutes: 10 };
/** For a metric that is reported, and breaches, while the processes that it counts are still starting. */
export const UNTIL_STARTED: WarmUp = { ...UNTIL_DATA, isFixed: true };

/** CloudWatch allows two days. */
const MAX_MINUTES = 2_880;

/**
 * Whether this CDK has a template validator, but does not know the property yet: true from 2.262 to 2.267. Acknowledging the
 * validator's finding is no way out, because those versions would then ignore unknown properties in the whole app.
 */
function rejectsWarmUp(resource: CfnAlarm): boolean {
  return 'CloudFormationValidatePlugin' in core && !('warmUpConfiguration' in resource);
}

export function warmUp(resource: CfnAlarm, { minutes, isFixed }: WarmUp, windowMinutes: number): void {
  if (rejectsWarmUp(resource)) {
    // Not a warning, which would fail `cdk synth --strict`. On the stack, so that it is printed once.
    core.Annotations.of(resource.stack).addInfoV2(
      'tenure:alarms-without-warm-up',
      "Tenure's alarms may fire while a new stack starts, because this version of aws-cdk-lib rejects their warm-up " +
        'period. Upgrade to 2.268 or later to avoid that.',
    );
    return;
  }
  // An override, because older versions of CDK lack the property.
  resource.addPropertyOverride('WarmUpConfiguration', {
    WarmUpPeriodDurationInMinutes: Math.min(Math.max(minutes, windowMinutes), MAX_MINUTES),
    ...(isFixed && { OnlyStartEvaluatingAfterWarmUpPeriodEnds: true }),
  });
}
