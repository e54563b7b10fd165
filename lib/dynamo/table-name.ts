/** Table names and ARNs. */

/** Whether the text is a valid table name or table ARN. */
export const isTableName = (text: string): boolean =>
  /^(arn:[\w-]+:dynamodb:[\w-]+:\d+:table\/)?[\w.-]{3,255}$/.test(text);

/** Strips the ARN prefix, if any. */
export const plainTableName = (tableName: string): string => tableName.slice(tableName.lastIndexOf('/') + 1);
