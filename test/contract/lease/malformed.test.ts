/**
 * Each write is tried on each malformed item. It must fail with an error that shows the item, and leave the item
 * unchanged.
 */

import { beforeAll, expect, test } from 'vitest';
import { isTenureError, type TenureError } from '../../../lib/base/errors.js';
import type { Item } from '../../../lib/dynamo/item.js';
import { parseRecord } from '../../../lib/lease/attributes.js';
import { electionKeys, partitionKey } from '../../../lib/lease/key.js';
import type { LeaseStore } from '../../../lib/lease/store.js';
import { AT, by, challengerOf, LeaseFixture, onEachEngine, ownershipOf, TERM_SETTINGS } from '../../support/lease.js';
import { freshTable, type TestTable } from '../../support/table.js';

type Corruption = Readonly<Record<string, Item[string] | undefined>>;

const N = (text: string | number) => ({ N: `${text}` });
const S = (text: string) => ({ S: text });
const challenger = (change: Corruption): Corruption => ({
  challenger: {
    M: only({ id: S('c'), attempt: S('challenge-c'), rank: N(1), why: S(''), stands: { BOOL: true }, ...change }),
  },
});
const only = (parts: Corruption): Item =>
  Object.fromEntries(Object.entries(parts).filter(([, value]) => value !== undefined)) as Item;

/** Each corruption of a record, and the attribute that the error names. */
const CORRUPTIONS: [string, Corruption, named?: string][] = [
  ['a newer format', { format: N(2) }, 'format 2'],
  ['no format', { format: undefined }],
  ['a format as text', { format: S('1') }],
  ['a negative term', { term: N(-1) }],
  ['no term', { term: undefined }],
  ['a term of 0', { term: N(0) }],
  ['a term as text', { term: S('1') }],
  ['a term beyond 2^53', { term: N('9007199254740993') }],
  ['a negative beat', { beat: N(-1) }],
  ['a beat as text', { beat: S('0') }],
  ['a beat beyond all numbers', { beat: N('1e60') }],
  ['a lease as text', { leaseMs: S('10000') }],
  ['a lease of 0', { leaseMs: N(0) }],
  ['a negative lease', { leaseMs: N(-5) }],
  ['no lease', { leaseMs: undefined }],
  ['a heartbeat interval of 0', { renewMs: N(0) }],
  ['a heartbeat interval as a list', { renewMs: { L: [N(1)] } }],
  ['no priority', { priority: undefined }],
  ['a priority as text', { priority: S('high') }],
  ['a holder as number', { holder: N(1) }],
  ['an empty holder', { holder: S('') }],
  ['a holder of 129 bytes', { holder: S('h'.repeat(129)) }],
  ['no owner token', { attempt: undefined }],
  ['an empty owner token', { attempt: S('') }],
  ['an owner token as number', { attempt: N(7) }],
  ['an empty write nonce', { mark: S('') }],
  ['a write nonce as number', { mark: N(7) }],
  ['an owner token of 2,000 bytes', { attempt: S('a'.repeat(2_000)) }],
  ['a time as text', { renewedAt: S('today') }],
  ['no time', { acquiredAt: undefined }],
  ['a release time as text', { vacatedAt: S('today') }],
  ['a reason as number', { reason: N(1) }],
  ['an empty previous', { previous: S('') }],
  ['a dead flag as text', { dead: S('true') }],
  ['a successor as map', { successor: { M: {} } }],
  ['a successor too long', { successor: S('s'.repeat(129)) }],
  ['a transition as boolean', { transition: { BOOL: true } }],
  ['a challenger as text', { challenger: S('c') }],
  ['an empty challenger', { challenger: { M: {} } }],
  ['a challenger without an id', challenger({ id: undefined }), 'challenger.id'],
  ['a challenger whose id is too long', challenger({ id: S('c'.repeat(129)) }), 'challenger.id'],
  ['a challenger without an owner token', challenger({ attempt: undefined }), 'challenger.attempt'],
  ['a challenger with an invalid rank', challenger({ rank: S('1') }), 'challenger.rank'],
  ['a challenger whose `stands` is text', challenger({ stands: S('yes') }), 'challenger.stands'],
  ['a challenger whose `to` is empty', challenger({ to: S('') }), 'challenger.to'],
  ['a challenger whose `to` is a number', challenger({ to: N(1) }), 'challenger.to'],
  ['a challenger with a number for its reason', challenger({ why: N(1) }), 'challenger.why'],
];

const HELD: Item = {
  format: N(1),
  term: N(1),
  beat: N(0),
  holder: S('a'),
  attempt: S('a-1'),
  mark: S('a-1'),
  leaseMs: N(10_000),
  renewMs: N(3_000),
  priority: N(0),
  acquiredAt: N(AT),
  renewedAt: N(AT),
  transition: S('elected'),
};
const VACANT = only({ ...HELD, holder: undefined, reason: S('revoked'), previous: S('a'), vacatedAt: N(AT) });

const seenHeld = parseRecord(electionKeys('x'), HELD);
const seenVacant = parseRecord(electionKeys('x'), VACANT);
const ownership = ownershipOf('a');

/** Every write, as sent by a process that read the record before it was corrupted. */
const WRITES: [string, Item, (store: LeaseStore) => Promise<unknown>][] = [
  ['create', HELD, (store) => store.create({ ownership, declare: TERM_SETTINGS, at: AT })],
  [
    'acquire of a held lease',
    HELD,
    (store) => store.acquire({ seen: seenHeld, ownership: ownershipOf('b', 2), declare: TERM_SETTINGS, at: AT }),
  ],
  [
    'acquire of a released lease',
    VACANT,
    (store) => store.acquire({ seen: seenVacant, ownership: ownershipOf('b', 2), declare: TERM_SETTINGS, at: AT }),
  ],
  ['renew', HELD, (store) => store.renew({ ...by(ownership), beat: 1, at: AT })],
  ['declare', HELD, (store) => store.renew({ ...by(ownership), beat: 1, at: AT, declare: TERM_SETTINGS })],
  ['proclaim', HELD, (store) => store.renew({ ...by(ownership), beat: 1, at: AT, proclaim: { value: 1 } })],
  ['extend', HELD, (store) => store.extend(ownership, AT)],
  ['resign', HELD, (store) => store.resign({ ...by(ownership), beat: 1, at: AT })],
  ['pause', HELD, (store) => store.resign({ ...by(ownership), beat: 1, at: AT, paused: true })],
  [
    'handOver',
    { ...HELD, ...only(challenger({})) },
    (store) =>
      store.handOver({ ...by(ownership), challenger: { ...challengerOf('c'), attempt: 'challenge-c' }, at: AT }),
  ],
  ['expire', HELD, (store) => store.expire({ seen: seenHeld, at: AT })],
  ['revoke', HELD, (store) => store.revoke({ seen: seenHeld, dead: true, at: AT })],
  ['releaseCrashed', HELD, (store) => store.releaseCrashed({ ...by(ownership), at: AT })],
  ['revoke of a dead holder', VACANT, (store) => store.revoke({ seen: seenVacant, dead: true, at: AT })],
  ['withdraw', { ...HELD, ...only(challenger({})) }, (store) => store.withdraw({ attempt: 'challenge-c' })],
  ['challenge', HELD, (store) => store.challenge({ term: 1, holder: 'a', challenger: challengerOf('d', 50) })],
];

onEachEngine('malformed items', (endpoint) => {
  let table: TestTable;
  beforeAll(async () => {
    table = await freshTable(endpoint);
  });

  test.each(WRITES)('%s: applied to a well-formed record', async (name, item, write) => {
    const stage = new LeaseFixture(table);
    await table.put(stage.name, item);
    expect(await write(stage.store)).toMatchObject({ applied: name !== 'create' });
  });

  test.each(CORRUPTIONS)(
    '%s is reported, and no write changes it',
    async (_, corrupt, named = Object.keys(corrupt)[0]!) => {
      const code = named === 'format 2' ? 'NewerFormat' : 'MalformedRecord';
      const sounds = new Set(WRITES.map(([, sound]) => sound));
      await Promise.all(
        [...sounds].map(async (sound) => {
          const stage = new LeaseFixture(table);
          await table.put(stage.name, only({ ...sound, ...corrupt }));
          const before = await stage.item();
          for (const [write, from, send] of WRITES) {
            if (from !== sound) continue;
            const refusal = (await send(stage.store).catch((error) => error)) as TenureError;
            expect(refusal, write).toMatchObject({ code, message: expect.stringContaining(named) });
            expect(refusal.details.item, write).toMatchObject({ pk: partitionKey(stage.name) });
          }
          expect(await stage.item()).toEqual(before);
          await expect(stage.store.read()).rejects.toMatchObject({ code });
        }),
      );
    },
  );

  // Conditions cannot detect fractions, and some engines count characters instead of bytes.
  test.each<Corruption>([
    { leaseMs: N('1500.5') },
    { term: N('1.5') },
    { term: N('1.00000000000000000000000000001') },
    { reason: S('é'.repeat(600)) },
  ])('is rejected when read: %o', async (corrupt) => {
    const stage = new LeaseFixture(table);
    await table.put(stage.name, only({ ...HELD, ...corrupt }));
    await expect(stage.store.read()).rejects.toMatchObject({ code: 'MalformedRecord' });
  });

  test.each<[string, Corruption]>([
    ['a reason of another version', { reason: S('abdicated') }],
    ['an attribute of another version', { mood: S('fine') }],
    ['a lease of a year', { leaseMs: N(31_536_000_000) }],
    ['a negative priority', { priority: N(-3) }],
    ['a challenge without reason', challenger({ why: undefined })],
  ])('%s is accepted', async (_, change) => {
    const stage = new LeaseFixture(table);
    await table.put(stage.name, only({ ...HELD, ...change }));
    expect((await stage.store.renew({ ...by(ownership), beat: 1, at: AT })).applied).toBe(true);
    expect(await stage.item()).toMatchObject(only(change));
  });

  test('the election continues once the record is repaired', async () => {
    const stage = new LeaseFixture(table);
    const seen = await stage.held();
    await table.set(stage.name, 'leaseMs', S('long'));
    await expect(stage.store.renew({ ...by(ownership), beat: 1, at: AT })).rejects.toMatchObject({
      code: 'MalformedRecord',
    });
    await table.set(stage.name, 'leaseMs', N(10_000));
    expect(await stage.store.read()).toEqual(seen);
    expect((await stage.store.renew({ ...by(ownership), beat: 1, at: AT })).applied).toBe(true);
  });

  test.each<[string, Item, string]>([
    ['a term as text', { term: S('3'), attempt: S('x') }, 'term'],
    ['a negative term', { term: N(-3), attempt: S('x') }, 'term'],
    ['an owner token as number', { term: N(3), attempt: N(4) }, 'attempt'],
    ['no owner token', { term: N(3) }, 'attempt'],
  ])('a fence with %s is reported, and not overwritten', async (_, item, named) => {
    const stage = new LeaseFixture(table);
    await table.put(stage.name, item, 'fence');
    const raised = await stage.store.raise({ term: 9, attempt: 'mine', mark: 'm' }).catch((error) => error);
    expect(isTenureError(raised, 'MalformedRecord') && raised.details.attribute).toBe(named);
    await expect(stage.store.readFence()).rejects.toMatchObject({ code: 'MalformedRecord' });
    expect(await stage.item('fence')).toMatchObject(item);
  });
});
