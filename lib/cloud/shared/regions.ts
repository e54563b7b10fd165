/** Which Regions a multi-Region strongly consistent table may have. Everything else is refused, with the reason. */
import { Stack, Token } from 'aws-cdk-lib/core';
import type { IConstruct } from 'constructs';
import { refusal, show } from './errors.js';

/** The Regions of a strongly consistent global table, beside the stack's own. */
export interface MultiRegion {
  /** The Regions of the other replicas: two of them, or one and a `witness`. */
  readonly replicas: readonly string[];
  /** The Region that takes part in every write but keeps no table: cheaper than a third replica. Default: none. */
  readonly witness?: string;
  /**
   * Gives the replicas in the other Regions the policy that protects the records. CloudFormation refuses it in the deployment
   * that creates them: deploy without it first, then once more with `true`. Default `false`, with a warning.
   */
  readonly protectReplicas?: boolean;
}

/** Refuses a stack whose Region is not known: then CDK cannot distinguish `what` from Region to Region. */
export function checkRegionKnown(scope: IConstruct, what: string): void {
  if (!Token.isUnresolved(Stack.of(scope).region)) return;
  throw refusal(
    scope,
    `${what} needs a stack with a Region: give the stack \`env: { region: 'us-east-1' }\`, or the app the setting ` +
      '`region`.',
  );
}

/** Refuses Regions that no strongly consistent table can have. Which sets of Regions there are, CDK knows. */
export function checkRegions(scope: IConstruct, { replicas, witness }: MultiRegion): void {
  const { region } = Stack.of(scope);
  checkRegionKnown(scope, 'a multi-Region table');
  const others: readonly unknown[] = Array.isArray(replicas) ? replicas : [];
  const all = [region, ...others, ...(witness === undefined ? [] : [witness])];
  const named = all.every((one) => typeof one === 'string' && !Token.isUnresolved(one));
  if (!named || others.length === 0 || all.length !== 3 || new Set(all).size !== 3) {
    throw refusal(
      scope,
      "a strongly consistent global table has exactly three Regions, all different: the stack's own, and two `replicas`, " +
        `or one replica and a \`witness\`; but the stack is in ${region}, replicas are ${show(replicas)} and the witness is ` +
        `${show(witness)}.`,
    );
  }
}
