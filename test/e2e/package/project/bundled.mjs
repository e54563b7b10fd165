/** In a user's project: what a bundler makes one file of. Without `await` at the top, which CommonJS does not have. */
import { DynamoDBClient } from '@aws-sdk/client-dynamodb';
import { createTable, Election } from 'tenure';

async function main([tableName]) {
  const client = new DynamoDBClient({});
  await createTable({ client, tableName });
  const election = new Election({ name: 'bundled', tableName, client });
  const leadership = await election.campaign();
  console.log(`leads term ${leadership.term}`);
  await leadership.resign();
  await election.close();
}

main(process.argv.slice(2));
