/** The conditions of the writes of a `Once`, on an engine and in the memory of `tenure/testing`. */
import { describe, expect, test } from 'vitest';
import { realClock } from '../../../lib/base/clock.js';
import { SeededRandom } from '../../../lib/base/seeded-random.js';
import { DynamoOnceStore } from '../../../lib/recipes/once/dynamodb.js';
import type { OnceStore } from '../../../lib/recipes/once-store.js';
import { oncePart } from '../../../lib/recipes/status.js';
import { Table } from '../../../lib/simulation/election/table.js';
import { Scheduler } from '../../../lib/simulation/kernel/scheduler.js';
import { MemoryOnce } from '../../../lib/testing/once-store.js';
import { freshTable } from '../../support/table.js';

const { client, tableName } = await freshTable();
const DONE = { state: 'done', result: '"paid"', expiresAt: undefined } as const;
const FREE = { state: 'free', expiresAt: 2_000_000_000 } as const;
const ADA = { term: 5, attempt: 'attempt-of-ada-1', holder: 'ada' };
const BEN = { term: 6, attempt: 'attempt-of-ben-1', holder: 'ben' };
const declare = { leaseMs: 10_000, renewMs: 3_000, priority: 0 };
const attemptAfter = (seen, ownership) => ({ seen: seen?.lease, ownership, mark: ownership.attempt, declare, at: 1 });

const STORES: Record<string, () => OnceStore> = {
  DynamoDB() {
    const { place } = oncePart({ name: 'charges', key: crypto.randomUUID() });
    return new DynamoOnceStore({ client, tableName, clock: realClock }, place);
  },
  memory() {
    const table = new Table(new Scheduler(new SeededRandom(1)), () => {});
    return new MemoryOnce(table).storeOver(
      { expire: async (write) => table.expire(write) },
      Promise.try.bind(Promise),
      Promise.try.bind(Promise),
    );
  },
};

describe.each(Object.entries(STORES))('%s', (_, open) => {
  async function started() {
    const store = open();
    return { store, record: (await store.start(attemptAfter(undefined, ADA), 'hash'))! };
  }

  test('a start needs the version that was read, and keeps the input', async () => {
    const { store, record } = await started();
    expect(await store.start(attemptAfter(undefined, BEN), undefined), 'a start is conditional').toEqual(record);
    expect(await store.start(attemptAfter(record, BEN), undefined)).toMatchObject({ input: 'hash', lease: BEN });
  });

  test.each([
    ['term', { ...ADA, term: 4 }],
    ['owner token', { ...ADA, attempt: BEN.attempt }],
  ])('an end needs its %s', async (_, ownership) => {
    const { store, record } = await started();
    expect(await store.end({ ownership, outcome: DONE, at: 2 }), 'only the runner ends its try').toEqual(record);
  });

  test('an end passes after an expiry, changes the version, and happens once', async () => {
    const { store, record } = await started();
    const expired = await store.leases.expire({ seen: record.lease, at: 2 });
    const done = await store.end({ ownership: ADA, outcome: DONE, at: 3 });
    expect(done).toMatchObject({ state: 'done', result: '"paid"', lease: { previous: 'ada', vacatedAt: 3 } });
    expect(await store.end({ ownership: ADA, outcome: FREE, at: 4 }), 'a result is final').toEqual(done);
    expect(await store.start(attemptAfter({ lease: expired.record }, BEN), undefined), 'a result is final').toEqual(
      done,
    );
  });

  test('a replacement needs the version that was read, and then refuses the earlier try', async () => {
    const { store, record } = await started();
    expect(await store.replace(attemptAfter(undefined, BEN), FREE), 'a replacement is conditional').toEqual(record);
    const freed = await store.replace(attemptAfter(record, BEN), FREE);
    expect(freed).toMatchObject({ state: 'free', lease: { term: 6 } });
    expect([freed!.input, freed!.lease.holder]).toEqual([undefined, undefined]);
    expect(await store.end({ ownership: ADA, outcome: DONE, at: 3 })).toEqual(freed);
  });
});
