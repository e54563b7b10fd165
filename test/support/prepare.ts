/** Fetches the engine before the tests begin. On a fresh clone, concurrent test runs would each fetch a copy. */
import './no-aws.js';
import { findDynamoDbLocal } from '../../lib/local/engine/dynamodb-local.js';

if (!process.env.AWS_ENDPOINT_URL_DYNAMODB) {
  const engine = await findDynamoDbLocal();
  if ('prepare' in engine) await engine.prepare(console.log);
}
