/** Statements of PartiQL: by them DynamoDB takes many conditional writes in one request, and answers each by itself. */
import type { BatchStatementError, BatchStatementRequest } from '@aws-sdk/client-dynamodb';
import type { Item } from '../../dynamo/item.js';

/** Writes an item, unless there is one with its key. */
export function insertion(tableName: string, item: Item): BatchStatementRequest {
  const attributes = Object.keys(item).map((name) => `'${name}': ?`);
  return {
    Statement: `INSERT INTO "${tableName}" VALUE {${attributes.join(', ')}}`,
    Parameters: Object.values(item),
  };
}

/** A statement that the answer leaves out is not known to be written. */
export const UNANSWERED: BatchStatementError = { Code: 'InternalServerError', Message: 'A statement has no answer' };

/** The error of one statement, as the SDK would have thrown it for a request of its own. */
export const errorOf = ({ Code, Message }: BatchStatementError): Error =>
  Object.assign(new Error(Message), { name: `${Code?.replace(/Error$/, '')}Exception` });
