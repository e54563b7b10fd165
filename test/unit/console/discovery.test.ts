import { DynamoDBClient } from '@aws-sdk/client-dynamodb';
import { expect, onTestFinished, test, vi } from 'vitest';
import { tableSource } from '../../../lib/console/table-source.js';

test.each([
  ['a small table', 1, 20],
  ['35 MB', 35 * 128, 2],
])('in ten minutes, the scan for elections in %s (%i read units) runs %i times', async (_, readUnits, scans) => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const elections = vi.fn(async () => ({ elections: [], clusters: [], readUnits }));
  const client = new DynamoDBClient({ region: 'us-east-1', endpoint: 'http://127.0.0.1:9' });
  const source = tableSource({ tableName: 'tenure', client, elections });
  source.start(() => {});
  await vi.advanceTimersByTimeAsync(599_000);
  await source.close();
  expect(elections).toHaveBeenCalledTimes(scans);
});
