/** The names of tables. */

/** True for what DynamoDB takes for the name of a table, or for its ARN. */
export const isTableName = (text: string): boolean =>
  /^(arn:[\w-]+:dynamodb:[\w-]+:\d+:table\/)?[\w.-]{3,255}$/.test(text);

/** The name without the account and the Region of an ARN. */
export const plainTableName = (tableName: string): string => tableName.slice(tableName.lastIndexOf('/') + 1);
