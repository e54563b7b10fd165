/** Refuses a process that would call its table by name from another account or Region, where DynamoDB would not find it. */
import { isDeepStrictEqual } from 'node:util';
import type { ITable, ITableV2 } from 'aws-cdk-lib/aws-dynamodb';
import { BaseService, TaskDefinition } from 'aws-cdk-lib/aws-ecs';
import { type CfnFunction, Function as LambdaFunction } from 'aws-cdk-lib/aws-lambda';
import { Arn, ArnFormat, Stack, Token } from 'aws-cdk-lib/core';
import type { IConstruct } from 'constructs';
import { ENVIRONMENT } from '../../names/environment.js';
import type { Connectable } from './connect.js';
import { unlessAcknowledged } from './errors.js';
import { type ILeaseTable, LeaseTableBase } from './lease-table-grants.js';
import { propertiesOf } from './resolving.js';
import { shapeOf } from './table-rules.js';

type Table = ITable | ITableV2;

/**
 * Fails the synthesis if `target` is known to run in another account or Region than its table. A principal that only
 * gets permissions is not checked.
 *
 * A function passes once its variable is replaced. Code that chooses the table or the Region itself acknowledges
 * `tenure:table-out-of-reach`.
 *
 * @param variable holds the table's name
 */
export function checkTableReach(
  target: Connectable,
  table: ILeaseTable | Table,
  variable: string = ENVIRONMENT.table,
): void {
  const user = target instanceof BaseService ? target.taskDefinition : target;
  if (!(user instanceof LambdaFunction || user instanceof TaskDefinition)) return;
  user.node.addValidation({
    validate: () => {
      const problem = problemOf(Stack.of(user), table, variable);
      if (problem === undefined || isReplaced(user, variable, table.tableName)) return [];
      return unlessAcknowledged(user, 'tenure:table-out-of-reach', problem);
    },
  });
}

/** The `env` of the older `Table` is that of the importing stack, whatever its ARN says. */
export function placeOf(table: Table): { readonly account: string; readonly region: string } {
  const { account, region } = Arn.split(table.tableArn, ArnFormat.SLASH_RESOURCE_NAME);
  return {
    account: isKnown(account) ? account : table.env.account,
    region: isKnown(region) ? region : table.env.region,
  };
}

function problemOf(stack: Stack, given: ILeaseTable | Table, variable: string): string | undefined {
  // The older `Table` has a private member `table`.
  const table = 'grantCandidate' in given ? given.table : given;
  const { account, region } = placeOf(table);
  const regions = [region, ...replicaRegionsOf(given, table)];
  if (regions.every((one) => differ(one, stack.region))) {
    return (
      `DynamoDB looks up a table in the caller's Region, which is ${stack.region}, but this table is in ` +
      `${[...new Set(regions)].join(', ')}. Deploy this construct there, or give it a table in ${stack.region}. ` +
      'For an election that spans Regions, use `multiRegion` of LeaseTable.'
    );
  }
  if (!differ(account, stack.account)) return undefined;
  return (
    `DynamoDB looks up a table's name in the caller's account, which is ${stack.account}, but this table is in ` +
    `${account}. Deploy this construct there, or give it a table of its own account. A function of your own can use ` +
    `that table if you grant it access in both accounts, and set \`${variable}\` to the table's ARN.`
  );
}

function replicaRegionsOf(given: ILeaseTable | Table, table: Table): unknown[] {
  if (given instanceof LeaseTableBase)
    return given.replicaArns.slice(1).map((arn) => Arn.split(arn, ArnFormat.SLASH_RESOURCE_NAME).region);
  // A table's own entry is the only one whose Region can be a token.
  return (shapeOf(table)?.Replicas ?? []).map(({ Region }) => Region).filter(isKnown);
}

/** Whether the app has given a function's variable another value, such as the table's ARN. */
function isReplaced(user: IConstruct, variable: string, tableName: string): boolean {
  if (!(user instanceof LambdaFunction)) return false;
  const { Environment } = propertiesOf(user.node.defaultChild as CfnFunction);
  const { Variables = {} } = (Environment ?? {}) as { Variables?: Record<string, unknown> };
  return !isDeepStrictEqual(Variables[variable], Stack.of(user).resolve(tableName));
}

const isKnown = (value: unknown): value is string => typeof value === 'string' && !Token.isUnresolved(value);

/** A value that is known only at deployment may be equal to any other. */
const differ = (one: unknown, other: unknown): boolean => isKnown(one) && isKnown(other) && one !== other;
