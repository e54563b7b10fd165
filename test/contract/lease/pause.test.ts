/** The contract of the two writes of a pause, on both engines and on the virtual one. */
import { PutItemCommand } from '@aws-sdk/client-dynamodb';
import { beforeAll, describe, expect, test } from 'vitest';
import type { DynamoLeaseStore } from '../../../lib/lease/dynamodb.js';
import type { LeaseRecord } from '../../../lib/lease/record.js';
import type { Reply } from '../../../lib/lease/store.js';
import { AT, by, challengerOf, LeaseFixture, onEachEngine, ownershipOf, TERM_SETTINGS } from '../../support/lease.js';
import { freshTable, type TestTable } from '../../support/table.js';
import { VirtualEngine } from '../../support/virtual-engine.js';

const a = ownershipOf('a');
const b = ownershipOf('b', 2);
const PAUSE = { ...by(a), beat: 2, at: AT + 1, paused: true };
const RESUME = { term: 1, at: AT + 2 };
const NEXT = { ownership: b, declare: TERM_SETTINGS, at: AT + 3 };

/** Every other write of an election's record, as sent by the last holder or by a process that has read the paused record. */
const OTHER_WRITES: [string, (store: DynamoLeaseStore, seen: LeaseRecord) => Promise<Reply>][] = [
  ['create', (store) => store.create(NEXT)],
  ['acquire', (store, seen) => store.acquire({ seen, ...NEXT })],
  ['acquire unread', (store, seen) => store.acquire({ seen, freeAfter: ['paused'], ...NEXT })],
  ['acquire by proof', (store, seen) => store.acquire({ seen, ended: { beat: 0, reason: 'resigned' }, ...NEXT })],
  ['renew', (store) => store.renew({ ...by(a), beat: 9, at: AT })],
  ['extend', (store) => store.extend(a, AT)],
  ['resign', (store) => store.resign({ ...by(a), beat: 9, at: AT })],
  ['pause', (store) => store.resign({ ...PAUSE, beat: 9 })],
  ['hand over', (store) => store.handOver({ ...by(a), challenger: challengerOf('c'), at: AT })],
  ['expire', (store, seen) => store.expire({ seen, at: AT })],
  ['revoke', (store, seen) => store.revoke({ seen: { ...seen, holder: 'a' }, dead: false, at: AT })],
  ['revoke of a dead holder', (store, seen) => store.revoke({ seen, dead: true, at: AT })],
  ['releaseCrashed', (store) => store.releaseCrashed({ ...by(a), at: AT })],
  ['challenge', (store) => store.challenge({ term: 1, holder: 'a', challenger: challengerOf('d', 50) })],
  ['withdraw', (store) => store.withdraw({ attempt: 'challenge-c' })],
];

function contract(engine: string | VirtualEngine): void {
  let table: TestTable;
  beforeAll(async () => {
    table = await (typeof engine === 'string' ? freshTable(engine) : engine.freshTable());
  });

  /** An election whose first term was challenged, and has ended in a pause. */
  async function paused(): Promise<{ stage: LeaseFixture; store: DynamoLeaseStore; record: LeaseRecord }> {
    const stage = new LeaseFixture(table);
    await stage.challenged();
    return { stage, store: stage.store, record: (await stage.store.resign(PAUSE)).record! };
  }

  describe('pause', () => {
    test('releases the lease with format 2, and without a transition', async () => {
      const stage = new LeaseFixture(table);
      const { holder, challenger, transition, ...kept } = await stage.challenged();
      const record = { ...kept, beat: 2, vacatedAt: AT + 1, reason: 'paused', previous: 'a' };
      expect(await stage.store.resign(PAUSE)).toEqual({ applied: true, record });
      expect((await stage.item())?.format).toEqual({ N: '2' });
    });

    test.each([
      ['another term', { ownership: { ...a, term: 2 } }],
      ["another candidate's id", { ownership: { ...a, holder: 'b' } }],
      ['another owner token', { ownership: { ...a, attempt: 'other' } }],
      ['an unknown nonce', { marks: { known: ['of a clone'], next: 'm' } }],
      ['an old beat', { beat: 0 }],
      ['an answer to a replaced challenge', { answers: 'challenge-d' }],
    ])('is rejected with %s', async (_, change) => {
      const stage = new LeaseFixture(table);
      const record = await stage.challenged();
      expect(await stage.store.resign({ ...PAUSE, ...change })).toEqual({ applied: false, record });
    });

    test.each(OTHER_WRITES)('refuses the write %s', async (_, write) => {
      const { store, record } = await paused();
      expect(await write(store, record)).toEqual({ applied: false, record });
    });

    test('does not return with a late copy after the resume', async () => {
      const { store } = await paused();
      const { record } = await store.resume(RESUME);
      expect(await store.resign(PAUSE)).toEqual({ applied: false, record });
    });
  });

  describe('resume', () => {
    test('completes the resignation in a new version with format 1, which can be acquired', async () => {
      const { stage, store, record } = await paused();
      const seen = { ...record, beat: 3, vacatedAt: AT + 2, reason: 'resigned', transition: 'resigned' };
      expect(await store.resume(RESUME)).toEqual({ applied: true, record: seen });
      expect((await stage.item())?.format).toEqual({ N: '1' });
      expect((await store.acquire({ seen, ...NEXT })).applied).toBe(true);
    });

    test('does not end a later pause with a late copy', async () => {
      const { store } = await paused();
      await store.acquire({ seen: (await store.resume(RESUME)).record!, ...NEXT });
      const { record } = await store.resign({ ...PAUSE, ...by(b) });
      expect(record).toMatchObject({ term: 2, reason: 'paused' });
      expect(await store.resume(RESUME)).toEqual({ applied: false, record });
    });

    test('is applied once', async () => {
      const { store } = await paused();
      const { record } = await store.resume(RESUME);
      expect(await store.resume(RESUME)).toEqual({ applied: false, record });
    });

    test('does not free a revoked lease, whose leader may still work', async () => {
      const stage = new LeaseFixture(table);
      const record = await stage.revoked();
      expect(await stage.store.resume(RESUME)).toEqual({ applied: false, record });
    });

    // Only an edit by hand leads here: the format was set to 1, and an acquisition then kept the reason.
    test('leaves a held record alone, whatever its reason', async () => {
      const stage = new LeaseFixture(table);
      await stage.held();
      const Item = { ...(await stage.item()), reason: { S: 'paused' } };
      await table.client.send(new PutItemCommand({ TableName: table.tableName, Item }));
      expect((await stage.store.resume(RESUME)).applied).toBe(false);
      expect(await stage.item()).toEqual(Item);
    });

    test.each([
      ['a newer format', { format: { N: '3' } }, 'NewerFormat'],
      ['a malformed record', { leaseMs: { S: 'long' } }, 'MalformedRecord'],
    ])('does not overwrite %s', async (_, change, code) => {
      const { stage, store } = await paused();
      const Item = { ...(await stage.item()), ...change };
      await table.client.send(new PutItemCommand({ TableName: table.tableName, Item }));
      const failure = await store.resume(RESUME).catch((error: unknown) => error);
      expect(await stage.item(), 'the item is unchanged').toEqual(Item);
      expect(failure).toMatchObject({ code });
    });

    test('creates no record', async () => {
      const { store } = new LeaseFixture(table);
      expect(await store.resume(RESUME)).toEqual({ applied: false, record: undefined });
    });
  });
}

onEachEngine('a pause', contract);
describe('a pause on the virtual engine', () => contract(new VirtualEngine()));
