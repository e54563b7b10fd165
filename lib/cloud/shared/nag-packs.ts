/** The findings of stricter packs of cdk-nag that no setting can mend, each with its reason. */
import { Validations } from 'aws-cdk-lib/core';
import type { IConstruct } from 'constructs';

/** A pack whose remaining findings are acknowledged. */
export type NagPackName = 'HIPAA.Security' | 'NIST.800.53.R5' | 'PCI.DSS.321';

const REASONS: Readonly<Record<string, string>> = {
  IAMNoInlinePolicy:
    'Each function has a role of its own, whose policy names only what that function uses. A managed policy would have no second user.',
  LambdaConcurrency:
    'A reserved concurrency is taken from the account, and too small a one throttles a candidate that hands over to its next ' +
    'invocation. The functions are called at a fixed rate. A limit can be set by functionProps.',
  LambdaDLQ:
    'What streams and queues deliver has a failure destination at their mapping, and stopped tasks have one at the function. A ' +
    'tick that is lost is replaced by the next one.',
};

/** Acknowledges them for everything below `scope`. */
export function acknowledgePacks(scope: IConstruct, packs: readonly NagPackName[]): void {
  const rules = packs.flatMap((pack) =>
    Object.entries(REASONS).map(([rule, reason]) => ({ id: `${pack}-${rule}`, reason })),
  );
  Validations.of(scope).acknowledge(...rules);
}
