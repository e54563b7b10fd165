/** Reads the commands of the runbooks for elections and jobs. */
import type { UpdateItemCommandInput } from '@aws-sdk/client-dynamodb';
import { commandsIn } from '../../support/markdown.js';
import { codeAt, sectionOf } from '../../support/markers.mjs';

/** The `aws dynamodb update-item` command after a marker, as a request. */
export function updateAt(marker: string, tableName: string, election = 'billing'): UpdateItemCommandInput {
  const block = codeAt(marker);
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

/** The lines of the shell blocks in a marked section, without their comments. */
export function commandLines(marker: string): string[] {
  const lines = commandsIn(sectionOf(marker)).flatMap((block) => block.trim().split('\n'));
  return lines.map((line) => line.replace(/ # .*/, '').trim());
}
