/** Statements of PartiQL: by them DynamoDB takes many conditional writes in one request, and answers each by itself. */
import type { BatchStatementError, BatchStatementRequest } from '@aws-sdk/client-dynamodb';
import type { Item } from '../../dynamo/item.js';

/**
 * A PartiQL insert. Unlike `BatchWriteItem`, a batch of these is conditional, with a separate outcome for each item.
 */
export function insertion(tableName: string, item: Item): BatchStatementRequest {
  const attributes = Object.keys(item).map((name) => `'${name}': ?`);
  return {
    Statement: `INSERT INTO "${tableName}" VALUE {${attributes.join(', ')}}`,
    Parameters: Object.values(item),
  };
}

/** A statement without a response has an unknown outcome. */
export const UNANSWERED: BatchStatementError = { Code: 'InternalServerError', Message: 'A statement has no response' };

/** Converts a statement's error into the exception that the SDK would throw for a single request. */
export const errorOf = ({ Code, Message }: BatchStatementError): Error =>
  Object.assign(new Error(Message), { name: `${Code?.replace(/Error$/, '')}Exception` });
