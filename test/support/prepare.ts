/**
 * `tsx test/support/prepare.ts engine|package|whole-package|last-release`: downloads or builds it before the tests, so
 * that this happens once, and never beside their leases.
 */
import './no-aws.js';
import { findDynamoDbLocal } from '../../lib/local/engine/dynamodb-local.js';

if (process.argv[2] === 'package') {
  const { cachedDist } = await import('./dist.js');
  await cachedDist();
} else if (process.argv[2] === 'whole-package') {
  const { buildWholePackage } = await import('./dist.js');
  await buildWholePackage();
} else if (process.argv[2] === 'last-release') {
  const { buildLastRelease } = await import('../compat/release-table.js');
  await buildLastRelease();
} else if (!process.env.AWS_ENDPOINT_URL_DYNAMODB) {
  const engine = await findDynamoDbLocal();
  if ('prepare' in engine) await engine.prepare(console.log);
}
