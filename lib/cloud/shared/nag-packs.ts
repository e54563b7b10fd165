/** Acknowledgements for findings of cdk-nag's stricter packs that no setting can resolve. */
import { Validations } from 'aws-cdk-lib/core';
import type { IConstruct } from 'constructs';

/** A cdk-nag pack whose unavoidable findings can be acknowledged. */
export type NagPackName = 'HIPAA.Security' | 'NIST.800.53.R5' | 'PCI.DSS.321';

const REASONS: Readonly<Record<string, string>> = {
  IAMNoInlinePolicy:
    'Each function has its own role, whose policy lists only what that function uses. A managed policy would never be reused.',
  LambdaConcurrency:
    'Reserved concurrency reduces the limit of the account, and too low a value throttles a candidate that hands over to its next ' +
    'invocation. The functions are invoked at a fixed rate. A limit can be set with functionProps.',
  LambdaDLQ:
    'Stream and queue sources have a failure destination on their mapping, and ECS task events have one on the function. A ' +
    'lost tick is replaced by the next one.',
};

/** Acknowledges the findings for everything in `scope`. */
export function acknowledgePacks(scope: IConstruct, packs: readonly NagPackName[]): void {
  const rules = packs.flatMap((pack) =>
    Object.entries(REASONS).map(([rule, reason]) => ({ id: `${pack}-${rule}`, reason })),
  );
  Validations.of(scope).acknowledge(...rules);
}
