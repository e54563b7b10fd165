/** The delivery of an event by a schedule or a rule. */
import type { Account } from '../account.js';
import type { Resource } from '../template.js';
import { matchesPattern } from './patterns.js';

export interface Target {
  readonly Arn: string;
  readonly Input?: string;
  readonly RoleArn?: string;
  readonly DeadLetterConfig?: { readonly Arn: string };
}

export interface RuleProperties {
  readonly EventBusName?: string;
  readonly EventPattern?: Record<string, unknown>;
  readonly State?: string;
  readonly Targets: readonly Target[];
}

const BUS_LATENCY_MS = 200;

/** Puts an event on a bus. */
export function publish(account: Account, bus: string, event: object): void {
  for (const rule of account.resources<RuleProperties>('Events::Rule')) {
    const { EventBusName = 'default', EventPattern, State, Targets } = rule.properties;
    if (EventBusName !== bus || State === 'DISABLED' || !EventPattern || !matchesPattern(EventPattern, event)) continue;
    for (const target of Targets) account.timeline.after(BUS_LATENCY_MS, () => deliver(account, rule, target, event));
  }
}

export function deliver(account: Account, source: Resource<unknown>, target: Target, event: unknown): void {
  const { Arn, RoleArn, DeadLetterConfig } = target;
  const fn = account.functions.find(({ resource }) => resource.arn === Arn);
  if (fn === undefined) return void account.queue(Arn).send(JSON.stringify(event));
  const isAllowed =
    RoleArn === undefined
      ? account
          .resources('Lambda::Permission')
          .some(({ properties }) => properties.FunctionName === Arn && properties.SourceArn === source.arn)
      : account.iam.allows(RoleArn, { action: 'lambda:InvokeFunction', resource: Arn, leadingKeys: [] });
  if (isAllowed) void fn.invokeAsync(event);
  else if (DeadLetterConfig) account.queue(DeadLetterConfig.Arn).send(JSON.stringify(event));
}
