/** What the tables of tasks and of cells have in common: the key, the bill, and how they are protected. */

import { AttributeType, Billing, TableEncryptionV2, type TablePropsV2 } from 'aws-cdk-lib/aws-dynamodb';
import type { IKey } from 'aws-cdk-lib/aws-kms';
import { RemovalPolicy } from 'aws-cdk-lib/core';
import type { Construct } from 'constructs';
import { checkRegionKnown } from './regions.js';

export interface KeyedTableProps {
  /** Default: a key that AWS owns. */
  readonly encryptionKey?: IKey;
  /** Default: `RETAIN`. Unless it is `DESTROY`, the table is protected from deletion. */
  readonly removalPolicy?: RemovalPolicy;
}

export function keyedTable(
  scope: Construct,
  { encryptionKey, removalPolicy = RemovalPolicy.RETAIN }: KeyedTableProps,
): TablePropsV2 {
  if (encryptionKey) checkRegionKnown(scope, 'a table with a key of your own');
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
