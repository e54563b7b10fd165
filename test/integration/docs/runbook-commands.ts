/** Reads the AWS CLI's commands in docs/elections/alarms.md. */
import type { UpdateItemCommandInput } from '@aws-sdk/client-dynamodb';
import { read } from '../../support/markdown.js';

/** The `aws dynamodb update-item` command under a heading, as a request. */
export function updateUnder(heading: string, tableName: string, election = 'billing'): UpdateItemCommandInput {
  const text = read('docs/elections/alarms.md');
  const section = text.slice(text.indexOf(heading));
  const block = /aws dynamodb update-item [\s\S]*?```/.exec(section)?.[0] ?? '';
  const option = (name: string) => new RegExp(`--${name} '([^']*)'`).exec(block)?.[1];
  const key = option('key')?.replace('election#billing', `election#${election}`);
  return {
    TableName: tableName,
    Key: JSON.parse(key ?? 'null'),
    UpdateExpression: option('update-expression'),
    ConditionExpression: option('condition-expression'),
    ExpressionAttributeValues: JSON.parse(option('expression-attribute-values') ?? 'null'),
  };
}
