/** The lease store's contract on both engines: the condition and the effect of each write. */
import type { DynamoDBClient } from '@aws-sdk/client-dynamodb';
import { beforeAll, describe, expect, test } from 'vitest';
import { electionKeys, type LeaseKeys, memberKeys } from '../../../lib/lease/key.js';
import type { LeaseRecord } from '../../../lib/lease/record.js';
import {
  AT,
  by,
  challengerOf,
  documentClient,
  freshName,
  LeaseFixture,
  onEachEngine,
  ownershipOf,
  shown,
  TERM_SETTINGS,
} from '../../support/lease.js';
import { freshTable, type TestTable } from '../../support/table.js';
import { VirtualEngine } from '../../support/virtual-engine.js';

const a = ownershipOf('a');
const { marks } = by(a);

type PlaceOf = (name: string) => LeaseKeys;

const contract =
  (clientOf: (table: TestTable) => DynamoDBClient, placeOf: PlaceOf = electionKeys) =>
  (engine: string | VirtualEngine) => {
    let table: TestTable;
    let client: DynamoDBClient;
    let stage: LeaseFixture;
    beforeAll(async () => {
      table = await (typeof engine === 'string' ? freshTable(engine) : engine.freshTable());
      client = clientOf(table);
    });
    const fresh = (by = client) => {
      const name = freshName();
      stage = new LeaseFixture(table, by, name, placeOf(name));
      return stage.store;
    };
    const hasFence = placeOf('any').fenceSk !== undefined;

    describe('create', () => {
      test('writes and returns the first record', async () => {
        const store = fresh();
        expect(await store.read()).toBeUndefined();
        const declare = { ...TERM_SETTINGS, value: { at: 'http://a', parts: [1, null, true] } };
        const { applied, record } = await store.create({ ownership: a, declare, at: AT });
        const expected = { ...shown(a), beat: 0, ...declare, acquiredAt: AT, renewedAt: AT, transition: 'elected' };
        expect({ applied, record }).toEqual({ applied: true, record: expected });
        expect(await store.read()).toEqual(expected);
        expect(await store.read({ eventual: true })).toEqual(expected);
        expect((await stage.item())?.format).toEqual({ N: '1' });
      });

      test('is rejected by any existing record, held or released, and returns it', async () => {
        const store = fresh();
        const create = () => store.create({ ownership: ownershipOf('b', 9), declare: TERM_SETTINGS, at: AT });
        const vacancy = await stage.resigned();
        expect(await create()).toEqual({ applied: false, record: vacancy });
        const { record } = await takeOver('x', vacancy);
        expect(await create()).toEqual({ applied: false, record });
      });
    });

    const takeOver = async (holder: string, seen?: LeaseRecord) => {
      const from = seen ?? (await stage.store.read())!;
      return stage.store.acquire({
        seen: from,
        ownership: ownershipOf(holder, from.term + 1),
        declare: TERM_SETTINGS,
        at: AT + 5,
      });
    };

    describe('acquire', () => {
      test('of a released lease: clears the reservation, and keeps the reason that the last term ended', async () => {
        fresh();
        const vacancy = await stage.resigned('b');
        const { applied, record } = await takeOver('b', vacancy);
        expect({ applied, record }).toEqual({
          applied: true,
          record: {
            ...shown(ownershipOf('b', 2)),
            beat: 0,
            ...TERM_SETTINGS,
            acquiredAt: AT + 5,
            renewedAt: AT + 5,
            vacatedAt: AT + 1,
            previous: 'a',
            reason: 'resigned',
            transition: 'elected',
          },
        });
      });

      test('of an expired version: records the expiry, and drops challenger and value', async () => {
        fresh();
        const held = await stage.held({ value: 'mine' });
        await stage.store.challenge({ term: 1, holder: 'a', challenger: challengerOf('c') });
        const { applied, record } = await takeOver('b', held);
        expect({ applied, record }).toEqual({
          applied: true,
          record: {
            ...shown(ownershipOf('b', 2)),
            beat: 0,
            ...TERM_SETTINGS,
            acquiredAt: AT + 5,
            renewedAt: AT + 5,
            previous: 'a',
            reason: 'expired',
            transition: 'elected',
          },
        });
      });

      test('of a revoked term: drops the dead flag', async () => {
        fresh();
        const vacancy = await stage.revoked(true);
        expect(vacancy.dead).toBe(true);
        const { record } = await takeOver('b', vacancy);
        expect(record).toMatchObject({ holder: 'b', reason: 'revoked', previous: 'a' });
        expect(record).not.toHaveProperty('dead');
      });

      test('compares term and beat, not the term alone: a leader that renewed is not deposed', async () => {
        const store = fresh();
        const seen = await stage.held();
        const { record } = await store.renew({ ...by(a), beat: 1, at: AT + 1 });
        expect(await takeOver('b', seen)).toEqual({ applied: false, record });
        expect(await takeOver('b', { ...seen, beat: 1, term: 2 })).toEqual({ applied: false, record });
        expect((await takeOver('b', record)).applied).toBe(true);
      });

      test('never creates a record', async () => {
        const seen: LeaseRecord = { ...a, beat: 0, ...TERM_SETTINGS, acquiredAt: AT, renewedAt: AT };
        const store = fresh();
        expect(await takeOver('b', seen)).toEqual({ applied: false, record: undefined });
        expect(await store.read()).toBeUndefined();
      });

      test('may skip terms, to get past a surviving fence', async () => {
        const store = fresh();
        const seen = await stage.resigned();
        const { record } = await store.acquire({
          seen,
          ownership: ownershipOf('b', 40),
          declare: TERM_SETTINGS,
          at: AT,
        });
        expect(record).toMatchObject({ term: 40, beat: 0 });
      });
    });

    describe('renew and proclaim', () => {
      test("set the beat to the holder's value, and clear the transition", async () => {
        const store = fresh();
        const held = await stage.held({ value: 'v' });
        const { transition: _, ...rest } = held;
        const reply = await store.renew({ ...by(a), beat: 7, at: AT + 9 });
        expect(reply).toEqual({ applied: true, record: { ...rest, beat: 7, renewedAt: AT + 9 } });
        expect((await stage.item())?.transition).toBeUndefined();
      });

      test.each([
        ['a lower beat', { ownership: a, beat: 4 }],
        ['the same beat', { ownership: a, beat: 5 }],
        ['another owner token', { ownership: { ...a, attempt: 'other' }, beat: 6 }],
        ['another holder', { ownership: { ...a, holder: 'b' }, beat: 6 }],
        ['an earlier term', { ownership: { ...a, term: 0 }, beat: 6 }],
        ['a later term', { ownership: { ...a, term: 2 }, beat: 6 }],
      ])('are rejected with %s', async (_, write) => {
        const store = fresh();
        await stage.held();
        const { record } = await store.renew({ ...by(a), beat: 5, at: AT });
        expect(await store.renew({ marks, ...write, at: AT + 1 })).toEqual({ applied: false, record });
        expect(await store.renew({ marks, ...write, at: AT + 1, proclaim: { value: 1 } })).toEqual({
          applied: false,
          record,
        });
        expect(await store.read()).toEqual(record);
      });

      test('set, replace and clear a value', async () => {
        const store = fresh();
        await stage.held({ value: 'first' });
        const say = async (beat: number, value: unknown) =>
          (await store.renew({ ...by(a), beat, at: AT, proclaim: { value } })).record;
        expect((await say(1, { n: 1 }))?.value).toEqual({ n: 1 });
        expect((await say(2, null))?.value).toBeNull();
        expect(await say(3, undefined)).not.toHaveProperty('value');
      });

      test('replace the settings after a hand-over, and keep the challenger', async () => {
        const store = fresh();
        await stage.challenged();
        await store.handOver({ ...by(a), challenger: challengerOf('c'), at: AT });
        await store.challenge({ term: 2, holder: 'c', challenger: challengerOf('d', 20) });
        const ownership = ownershipOf('c', 2, 'challenge-c');
        const declare = { leaseMs: 4_000, renewMs: 1_000, priority: 9, value: 'new' };
        const { record } = await store.renew({ ownership, marks, beat: 1, at: AT + 3, declare });
        expect(record).toMatchObject({ ...ownership, beat: 1, ...declare, challenger: challengerOf('d', 20) });
      });

      test('need no nonce for a lease that was handed over, until it has been renewed', async () => {
        const store = fresh();
        await stage.challenged();
        const ownership = ownershipOf('c', 2, 'challenge-c');
        const take = (next: string) =>
          store.renew({ ownership, marks: { known: [], next }, unread: true, beat: 1, at: AT, declare: TERM_SETTINGS });
        expect(await take('too early')).toMatchObject({ applied: false, record: { term: 1, holder: 'a' } });
        await store.handOver({ ...by(a), challenger: challengerOf('c'), at: AT });
        expect(await take('in time')).toMatchObject({
          applied: true,
          record: { ...ownership, beat: 1, mark: 'in time' },
        });
        expect(await take('again')).toMatchObject({ applied: false, record: { mark: 'in time' } });
      });
    });

    describe('resign', () => {
      test.each([undefined, 'b'])('vacates; successor: %s', async (successor) => {
        const store = fresh();
        const held = await stage.held({ value: 'v' });
        await store.challenge({ term: 1, holder: 'a', challenger: challengerOf('c') });
        const { holder, value, ...rest } = held;
        expect({ holder, value }).toEqual({ holder: 'a', value: 'v' });
        const released = { beat: 3, vacatedAt: AT + 1, reason: 'resigned', previous: 'a', transition: 'resigned' };
        expect(await store.resign({ ...by(a), beat: 3, at: AT + 1, successor })).toEqual({
          applied: true,
          record: {
            ...rest,
            ...released,
            ...(placeOf('any').keepsValue && { value }),
            ...(successor && { successor }),
          },
        });
      });

      test('records an expiry if no heartbeat had succeeded', async () => {
        const store = fresh();
        await stage.held();
        const { record } = await store.resign({ ...by(a), beat: 3, at: AT + 1, expired: true });
        expect(record).toMatchObject({ reason: 'expired', transition: 'expired', previous: 'a' });
        expect(record?.holder).toBeUndefined();
      });

      test.each([
        ['an old beat', { ownership: a, beat: 1 }],
        ['another owner token', { ownership: { ...a, attempt: 'other' }, beat: 2 }],
        ['another term', { ownership: { ...a, term: 2 }, beat: 2 }],
        ["another candidate's id", { ownership: { ...a, holder: 'b' }, beat: 2 }],
      ])('is rejected with %s', async (_, write) => {
        const store = fresh();
        await stage.held();
        const { record } = await store.renew({ ...by(a), beat: 1, at: AT });
        expect(await store.resign({ marks, ...write, at: AT + 1 })).toEqual({ applied: false, record });
      });
    });

    describe('hand over', () => {
      test('makes the challenger the leader in one write: its owner token, the next term, no value', async () => {
        const store = fresh();
        await stage.held({ value: 'v' });
        const { record: challenged } = await store.challenge({ term: 1, holder: 'a', challenger: challengerOf('c') });
        expect(challenged?.challenger).toEqual(challengerOf('c'));
        expect(await store.handOver({ ...by(a), challenger: challengerOf('c'), at: AT + 2 })).toEqual({
          applied: true,
          record: {
            ...ownershipOf('c', 2, 'challenge-c'),
            mark: marks.next,
            beat: 0,
            ...TERM_SETTINGS,
            acquiredAt: AT + 2,
            renewedAt: AT + 2,
            previous: 'a',
            reason: 'yielded',
            transition: 'elected',
          },
        });
      });

      test('is rejected without a challenger, with another challenger, and with another owner token', async () => {
        const store = fresh();
        const held = await stage.held();
        const write = { ...by(a), challenger: challengerOf('c'), at: AT };
        expect(await store.handOver(write)).toEqual({ applied: false, record: held });
        const { record } = await store.challenge({ term: 1, holder: 'a', challenger: challengerOf('d') });
        expect(await store.handOver(write)).toEqual({ applied: false, record });
        const other = { ...write, challenger: challengerOf('d'), ownership: { ...a, attempt: 'other' } };
        expect(await store.handOver(other)).toEqual({ applied: false, record });
      });
    });

    describe('expire', () => {
      test('releases the observed version, once', async () => {
        const store = fresh();
        const seen = await stage.challenged();
        const { holder: _, challenger: __, ...rest } = seen;
        const released = { beat: 1, vacatedAt: AT + 3, reason: 'expired', previous: 'a', transition: 'expired' };
        const record = { ...rest, ...released };
        expect(await store.expire({ seen, at: AT + 3 })).toEqual({ applied: true, record });
        expect(await store.expire({ seen, at: AT + 4 })).toEqual({ applied: false, record });
        expect(await store.expire({ seen: record, at: AT + 4 })).toEqual({ applied: false, record });
      });

      test('is rejected once the holder has renewed', async () => {
        const store = fresh();
        const seen = await stage.held();
        const { record } = await store.renew({ ...by(a), beat: 1, at: AT });
        expect(await store.expire({ seen, at: AT })).toEqual({ applied: false, record });
      });
    });

    describe('revoke', () => {
      test.each([true, false])('vacates; dead: %s', async (dead) => {
        const store = fresh();
        const seen = await stage.challenged();
        const { holder: _, challenger: __, ...rest } = seen;
        const released = { beat: 1, vacatedAt: AT + 3, reason: 'revoked', previous: 'a', transition: 'revoked' };
        expect(await store.revoke({ seen, dead, at: AT + 3 })).toEqual({
          applied: true,
          record: { ...rest, ...released, ...(dead && { dead }) },
        });
      });

      test('takes effect while the holder keeps renewing, and the beat only increases', async () => {
        const store = fresh();
        const seen = await stage.held();
        await store.renew({ ...by(a), beat: 41, at: AT });
        const { applied, record } = await store.revoke({ seen, dead: false, at: AT });
        expect({ applied, beat: record?.beat }).toEqual({ applied: true, beat: 42 });
        expect(await store.renew({ ...by(a), beat: 42, at: AT })).toEqual({ applied: false, record });
        expect(await store.renew({ ...by(a), beat: 43, at: AT })).toEqual({ applied: false, record });
      });

      test('is rejected for another term or holder', async () => {
        const store = fresh();
        const seen = await stage.held();
        for (const other of [{ term: 2 }, { holder: 'b' }]) {
          const reply = await store.revoke({ seen: { ...seen, ...other }, dead: true, at: AT });
          expect(reply).toEqual({ applied: false, record: seen });
        }
      });

      test('can mark the holder as dead later, conditional on the revoked version', async () => {
        const store = fresh();
        const seen = await stage.revoked();
        expect(seen).not.toHaveProperty('dead');
        const { transition: _, ...rest } = seen;
        const record = { ...rest, beat: 2, dead: true };
        expect(await store.revoke({ seen, dead: true, at: AT })).toEqual({ applied: true, record });
        expect(await store.revoke({ seen, dead: true, at: AT })).toEqual({ applied: false, record });
      });

      test('sets the dead flag only on request, and only on a revoked lease', async () => {
        const store = fresh();
        const revoked = await stage.revoked();
        expect((await store.revoke({ seen: revoked, dead: false, at: AT })).record).not.toHaveProperty('dead');
        fresh();
        const resigned = await stage.resigned();
        const reply = await stage.store.revoke({ seen: resigned, dead: true, at: AT });
        expect(reply).toEqual({ applied: false, record: resigned });
      });
    });

    describe('extend', () => {
      test('increments the beat with each delivery, and keeps the nonce and the challenge', async () => {
        const store = fresh();
        const { transition: _, ...kept } = await stage.challenged();
        for (const beat of [1, 2]) {
          const record = { ...kept, beat, renewedAt: AT + beat };
          expect(await store.extend(a, AT + beat)).toEqual({ applied: true, record });
        }
      });

      test("voids a takeover of the earlier version, and lets the holder's writes pass with a higher beat", async () => {
        const store = fresh();
        const seen = await stage.held();
        await store.extend(a, AT);
        const takeover = { seen, ownership: ownershipOf('b', 2), declare: TERM_SETTINGS, at: AT };
        expect(await store.acquire(takeover)).toMatchObject({ applied: false });
        expect(await store.expire({ seen, at: AT })).toMatchObject({ applied: false });
        expect(await store.renew({ ...by(a), beat: 1, at: AT })).toMatchObject({ applied: false });
        expect(await store.renew({ ...by(a), beat: 2, at: AT })).toMatchObject({ applied: true });
      });

      test.each([
        ['another term', { ...a, term: 2 }],
        ['another holder', { ...a, holder: 'b' }],
        ['another owner token', { ...a, attempt: 'b-1' }],
      ])('is rejected for %s', async (_, ownership) => {
        const store = fresh();
        const seen = await stage.held();
        expect(await store.extend(ownership, AT)).toEqual({ applied: false, record: seen });
      });

      test.each(['resigned', 'revoked'] as const)('does not revive a term that was %s', async (end) => {
        const store = fresh();
        const seen = await stage[end]();
        expect(await store.extend(a, AT)).toEqual({ applied: false, record: seen });
      });

      test('creates no record', async () => {
        expect(await fresh().extend(a, AT)).toEqual({ applied: false, record: undefined });
      });
    });

    describe('releaseCrashed', () => {
      test('releases immediately, whatever the beat', async () => {
        const store = fresh();
        const { holder: _, challenger: __, ...rest } = await stage.challenged();
        const released = {
          beat: 1,
          vacatedAt: AT,
          reason: 'crashed',
          dead: true,
          previous: 'a',
          transition: 'revoked',
        };
        expect(await store.releaseCrashed({ ...by(a), at: AT })).toEqual({
          applied: true,
          record: { ...rest, ...released },
        });
        expect(await store.releaseCrashed({ ...by(a), at: AT })).toMatchObject({ applied: false });
      });

      test.each([
        ['another term', { ...by(a), ownership: { ...a, term: 2 } }],
        ['another holder', { ...by(a), ownership: { ...a, holder: 'b' } }],
        ['another owner token', { ...by(a), ownership: { ...a, attempt: 'b-1' } }],
        ['a foreign nonce', { ...by(a), marks: { known: ['of a copy'], next: 'x' } }],
      ])('is rejected for %s', async (_, write) => {
        const store = fresh();
        const seen = await stage.held();
        expect(await store.releaseCrashed({ ...write, at: AT })).toEqual({ applied: false, record: seen });
      });
    });

    describe('challenge', () => {
      test('is stored by rank, without changing the version', async () => {
        const store = fresh();
        const held = await stage.held();
        const challenge = (id: string, rank: number) =>
          store.challenge({ term: 1, holder: 'a', challenger: challengerOf(id, rank) });
        const first = { ...held, challenger: challengerOf('c', 10) };
        expect(await challenge('c', 10)).toEqual({ applied: true, record: first });
        expect(await challenge('d', 10)).toEqual({ applied: false, record: first });
        expect(await challenge('d', 9)).toEqual({ applied: false, record: first });
        expect(await challenge('d', 11)).toEqual({
          applied: true,
          record: { ...held, challenger: challengerOf('d', 11) },
        });
      });

      test('is rejected for another term or holder, and when there is no leader', async () => {
        const store = fresh();
        const held = await stage.held();
        const challenger = challengerOf('c');
        expect(await store.challenge({ term: 2, holder: 'a', challenger })).toEqual({ applied: false, record: held });
        expect(await store.challenge({ term: 1, holder: 'b', challenger })).toEqual({ applied: false, record: held });
        const { record } = await store.resign({ ...by(a), beat: 1, at: AT });
        expect(await store.challenge({ term: 1, holder: 'a', challenger })).toEqual({ applied: false, record });
      });
    });

    if (hasFence) {
      test("the fence's term never decreases, and its owner never changes within a term", async () => {
        const store = fresh();
        expect(await store.readFence()).toBeUndefined();
        const at = (term: number, attempt: string, mark = `${attempt}-mark`) => ({ term, attempt, mark });
        expect(await store.raise(at(9, 'x'))).toEqual({ applied: true, record: at(9, 'x') });
        expect(await store.raise(at(9, 'y'))).toEqual({ applied: false, record: at(9, 'x') });
        expect(await store.raise(at(8, 'y'))).toEqual({ applied: false, record: at(9, 'x') });
        expect(await store.raise(at(10, 'y'))).toEqual({ applied: true, record: at(10, 'y') });
        expect(await store.readFence()).toEqual(at(10, 'y'));
        expect(await store.read()).toBeUndefined(); // the fence is a separate item
      });
    } else {
      test('raising the fence of a lease that has none writes no item', async () => {
        const store = fresh();
        for (const term of [9, 8]) {
          const raised = { term, attempt: 'x', mark: 'm' };
          expect(await store.raise(raised)).toEqual({ applied: true, record: raised });
        }
        expect(await store.readFence()).toBeUndefined();
        expect(await store.read()).toBeUndefined();
      });
    }

    test('a document client behaves like a plain one', async () => {
      const store = fresh(documentClient(table.client) as unknown as DynamoDBClient);
      const held = await stage.held({ value: { list: [1, 'x'] } });
      expect(held.value).toEqual({ list: [1, 'x'] });
      expect(await store.read()).toEqual(held);
      expect(await store.renew({ ...by(ownershipOf('b')), beat: 1, at: AT })).toEqual({ applied: false, record: held });
      expect((await store.raise({ term: 1, attempt: 'x', mark: 'm' })).applied).toBe(true);
      const again = await store.raise({ term: 1, attempt: 'y', mark: 'n' });
      if (hasFence) expect(again).toEqual({ applied: false, record: { term: 1, attempt: 'x', mark: 'm' } });
    });
  };

onEachEngine(
  'the contract',
  contract(({ client }) => client),
);
onEachEngine(
  "the contract, under a member's key",
  contract(
    ({ client }) => client,
    (name) => memberKeys('shop', name, '0123456789abcdefghijkl'),
  ),
);
// Unit tests rely on it to behave like the real engines.
describe('the contract on the virtual engine', () => contract(({ client }) => client)(new VirtualEngine()));
