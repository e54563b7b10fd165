/** The key schema, billing and protection that the tables of tasks and cells share. */

import { AttributeType, Billing, TableEncryptionV2, type TablePropsV2 } from 'aws-cdk-lib/aws-dynamodb';
import type { IKey } from 'aws-cdk-lib/aws-kms';
import { RemovalPolicy } from 'aws-cdk-lib/core';
import type { Construct } from 'constructs';
import { checkRegionKnown } from './regions.js';

export interface KeyedTableProps {
  /** Default: an AWS owned key. */
  readonly encryptionKey?: IKey;
  /** Default: `RETAIN`. The table has deletion protection unless this is `DESTROY`. */
  readonly removalPolicy?: RemovalPolicy;
}

export function keyedTable(
  scope: Construct,
  { encryptionKey, removalPolicy = RemovalPolicy.RETAIN }: KeyedTableProps,
): TablePropsV2 {
  if (encryptionKey) checkRegionKnown(scope, 'a table with a customer managed key');
  return {
    partitionKey: { name: 'pk', type: AttributeType.STRING },
    sortKey: { name: 'sk', type: AttributeType.STRING },
    billing: Billing.onDemand(),
    encryption: encryptionKey
      ? TableEncryptionV2.customerManagedKey(encryptionKey)
      : TableEncryptionV2.dynamoOwnedKey(),
    pointInTimeRecoverySpecification: { pointInTimeRecoveryEnabled: true },
    deletionProtection: removalPolicy !== RemovalPolicy.DESTROY,
    removalPolicy,
  };
}
