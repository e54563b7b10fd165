/**
 * Grants that either take effect or warn. CDK's `Grant.addToPrincipal` does nothing for a principal whose policy it
 * cannot change (an ARN, an account, a role in another account), and reports success for an immutable role.
 */

import { Grant, type IGrantable, type IResourceWithPolicyV2, PolicyStatement } from 'aws-cdk-lib/aws-iam';
import { Stack, Token } from 'aws-cdk-lib/core';
import type { IConstruct } from 'constructs';
import { warnAtSynthesis } from './resolving.js';

/** A permission to grant. */
export interface Permission {
  /** The construct on which warnings are reported. */
  readonly scope: IConstruct;
  readonly grantee: IGrantable;
  readonly actions: string[];
  readonly resourceArns: string[];
  readonly conditions?: Record<string, Record<string, unknown>>;
  /** A resource whose policy is used if the grantee's cannot be. */
  readonly resource?: IResourceWithPolicyV2;
  /** The resource's name in its own policy. Default: `resourceArns`. */
  readonly selfArns?: string[];
}

/** Adds the permission to the grantee's policy or, if that is impossible or insufficient, to the resource policy. */
export function permit(permission: Permission): Grant {
  const { scope, grantee, actions, resourceArns, conditions, resource, selfArns } = permission;
  const isCrossAccount = isOfAnotherAccount(scope, grantee);
  const isImmutable = isImmutableRole(grantee);
  const onPrincipal = isImmutable
    ? Grant.drop(grantee, 'its policy cannot be changed')
    : Grant.addToPrincipal({ grantee, actions, resourceArns, conditions });
  if (onPrincipal.success && !isCrossAccount) return onPrincipal;
  const own = new PolicyStatement({ actions, resources: resourceArns, conditions });
  const statement = new PolicyStatement({
    actions,
    resources: selfArns ?? resourceArns,
    conditions,
    principals: [grantee.grantPrincipal],
  });
  const added = resource?.addToResourcePolicy(statement) ?? { statementAdded: false };
  if (!added.statementAdded) {
    warn(scope, grantee, 'no permission', 'add this to the resource policy', statement);
    return Grant.drop(grantee, 'neither policy can be changed');
  }
  // Cross-account access must be allowed on both sides.
  if (isCrossAccount && !onPrincipal.success)
    warn(scope, grantee, "only the resource's side of the permission", 'its own account must add', own);
  const updatedResource = { env: resource!.env, addToResourcePolicy: () => ({ policyDependable: scope, ...added }) };
  return Grant.addStatementToResourcePolicy({ grantee, actions, resourceArns, statement, resource: updatedResource });
}

function warn(scope: IConstruct, grantee: IGrantable, gets: string, todo: string, statement: PolicyStatement): void {
  const { principalAccount, policyFragment } = grantee.grantPrincipal;
  const account = principalAccount ? ` of account ${principalAccount}` : '';
  warnAtSynthesis(
    scope,
    'tenure:grant-without-effect',
    (json) =>
      `${json(policyFragment.principalJson)}${account} gets ${gets} here, because its policy cannot be ` +
      `changed from this app: ${todo}: ${json(statement.toStatementJson())}`,
  );
}

/** Whether the grantee is known to be in a different account from `scope`. */
function isOfAnotherAccount(scope: IConstruct, { grantPrincipal: { principalAccount } }: IGrantable): boolean {
  const { account } = Stack.of(scope);
  if (principalAccount === undefined || Token.isUnresolved(principalAccount) || Token.isUnresolved(account))
    return false;
  return principalAccount !== account;
}

/** CDK's immutable role accepts every statement and silently drops it. */
function isImmutableRole({ grantPrincipal }: IGrantable): boolean {
  const { PROPERTY_INJECTION_ID: id } = grantPrincipal.constructor as { PROPERTY_INJECTION_ID?: string };
  return id === 'aws-cdk-lib.aws-iam.ImmutableRole';
}
