import { expect, test } from 'vitest';
import { Shards } from '../../../lib/cli/stream-shards.js';

const ENDED = { SequenceNumberRange: { StartingSequenceNumber: '1', EndingSequenceNumber: '2' } };

test.each([
  ['is the only one, as on dynoxide', [{ ShardId: 'a', ...ENDED }], ['a']],
  [
    'has a child',
    [
      { ShardId: 'a', ...ENDED },
      { ShardId: 'b', ParentShardId: 'a' },
    ],
    ['b'],
  ],
])('a shard with an ending number that %s leaves only the open one to follow', async (_, listed, followed) => {
  const shards = new Shards({ send: async () => ({ StreamDescription: { Shards: listed } }) } as never, 'arn');
  await shards.list('LATEST');
  expect(shards.unfinished.map(({ id }) => id)).toEqual(followed);
});
