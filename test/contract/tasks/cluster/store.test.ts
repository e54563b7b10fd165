/**
 * The cluster store's contract, on both engines and in the simulator: listing, log annotations, removal and overrides.
 */
import { randomBytes } from 'node:crypto';
import { GetItemCommand, UpdateItemCommand } from '@aws-sdk/client-dynamodb';
import { beforeAll, describe, expect, test } from 'vitest';
import { type Item, keyOf } from '../../../../lib/dynamo/item.js';
import { DynamoLeaseStore } from '../../../../lib/lease/dynamodb.js';
import { clusterKey, type LeaseKeys, memberKeys } from '../../../../lib/lease/key.js';
import type { LeaseStore } from '../../../../lib/lease/store.js';
import { DynamoClusterStore } from '../../../../lib/tasks/cluster/dynamodb.js';
import type { Member } from '../../../../lib/tasks/cluster/index.js';
import type { MemberEntry } from '../../../../lib/tasks/cluster/member.js';
import type { ClusterStore } from '../../../../lib/tasks/cluster/store.js';
import { AT, by, onEachEngine, ownershipOf, TERM_SETTINGS } from '../../../support/lease.js';
import { ClusterSimulation } from '../../../support/simulation/tasks/cluster/simulation.js';
import { freshTable, type TestTable } from '../../../support/table.js';

interface Stores {
  readonly cluster: string;
  readonly store: ClusterStore;
  leaseAt(place: LeaseKeys): LeaseStore;
}

const DETAILS = { status: 'up', address: '10.0.0.7:80', zone: 'a', metadata: { version: '3' } } as const;
const incarnationOf = (id: string): string => `of-${id.replace('#', '-')}`;
const memberOf = (id: string, more: Partial<Member> = {}): Member => ({
  ...{ id, incarnation: incarnationOf(id), joinedAt: AT, ...DETAILS },
  ...more,
});

/** A member's lease, as its process writes it. */
const leaseOf = ({ cluster, leaseAt }: Stores, id: string) => {
  const lease = leaseAt(memberKeys(cluster, id, incarnationOf(id)));
  const ownership = ownershipOf(id);
  return {
    create: () => lease.create({ ownership, declare: { ...TERM_SETTINGS, value: DETAILS }, at: AT }),
    renew: (beat = 1) => lease.renew({ ...by(ownership), beat, at: AT }),
    resign: (beat = 2) => lease.resign({ ...by(ownership), beat, at: AT }),
  };
};

async function joined(stores: Stores, ...ids: string[]): Promise<void> {
  for (const id of ids) {
    const lease = leaseOf(stores, id);
    await lease.create();
    await lease.renew();
  }
}

const entryOf = async ({ store }: Stores, id: string): Promise<MemberEntry | undefined> =>
  (await store.list()).entries.find((entry) => entry.id === id);

function contract(fresh: () => Stores): void {
  test("lists the members with their own details and operators' overrides", async () => {
    const stores = fresh();
    const { store } = stores;
    expect(await store.list()).toEqual({ entries: [], overrides: new Map(), malformed: [] });
    await joined(stores, 'a', 'b#1');
    await store.override('b#1', { status: 'down', why: 'disk', setAt: 7 });
    await store.override('c', { status: 'draining' }); // it has not joined yet
    const { entries, malformed } = await store.list();
    expect(malformed).toEqual([]);
    expect(entries.map(({ member, logged }) => ({ member, logged }))).toEqual([
      { member: memberOf('a'), logged: undefined },
      { member: memberOf('b#1', { status: 'down' }), logged: undefined },
    ]);
    const overrides = async () => [...(await store.list()).overrides.values()];
    expect(await overrides()).toEqual([
      { id: 'b#1', status: 'down', why: 'disk', setAt: 7 },
      { id: 'c', status: 'draining' },
    ]);
    expect(await store.count()).toBe(2);
    expect((await store.list('b')).entries).toEqual([]);
    expect((await store.list('b#1')).entries.map(({ id }) => id)).toEqual(['b#1']);
    await store.override('b#1', { status: 'draining', setAt: 8 });
    expect((await entryOf(stores, 'b#1'))?.member?.status).toBe('draining');
    expect((await overrides())[0]).toEqual({ id: 'b#1', status: 'draining', setAt: 8 }); // the old reason is cleared
    await store.override('b#1', undefined);
    await store.override('b#1', undefined);
    expect((await entryOf(stores, 'b#1'))?.member?.status).toBe('up');
  });

  test("the first caller sets the peers' secret, which is not listed as a member", async () => {
    const { store } = fresh();
    expect(await store.secret('the first one drawn')).toBe('the first one drawn');
    expect(await store.secret('a later one that is not used')).toBe('the first one drawn');
    expect((await store.list()).entries).toEqual([]);
  });

  test('annotates members with their log state: an older annotation never replaces a newer one, and none creates an item', async () => {
    const stores = fresh();
    const { store } = stores;
    await joined(stores, 'a');
    const member = memberOf('a');
    const changed = memberOf('a', { status: 'draining' });
    expect(await store.note(4, { what: 'joined', member })).toBe(true);
    expect((await entryOf(stores, 'a'))?.logged).toEqual({ slot: 4, member, left: false });
    expect(await store.note(6, { what: 'changed', member: changed })).toBe(true);
    expect(await store.note(5, { what: 'left', member })).toBe(true);
    expect((await entryOf(stores, 'a'))?.logged).toEqual({ slot: 6, member: changed, left: false });
    expect(await store.note(7, { what: 'joined', member: memberOf('b') })).toBe(false);
    expect((await store.list()).entries).toHaveLength(1);
  });

  test('an item that was never renewed counts as absent, because a delayed registration may have recreated it', async () => {
    const stores = fresh();
    const change = { what: 'joined', member: memberOf('a') } as const;
    await leaseOf(stores, 'a').create();
    expect(await stores.store.note(1, change)).toBe(false);
    await leaseOf(stores, 'a').resign(1);
    expect(await stores.store.note(1, change)).toBe(false);
    expect(await entryOf(stores, 'a')).toMatchObject({ logged: undefined });

    // One renewal is enough, also after the lease has ended.
    await joined(stores, 'b');
    await leaseOf(stores, 'b').resign();
    expect(await stores.store.note(1, { what: 'joined', member: memberOf('b') })).toBe(true);
    expect((await entryOf(stores, 'b'))?.logged?.slot).toBe(1);
  });

  test('a member that leaves before it is logged keeps its details, unless it never renewed its lease', async () => {
    const stores = fresh();
    await joined(stores, 'a');
    await leaseOf(stores, 'a').resign();
    await leaseOf(stores, 'b').create();
    await leaseOf(stores, 'b').resign(1);
    expect(await entryOf(stores, 'a')).toMatchObject({ member: undefined, unlogged: memberOf('a') });
    expect(await entryOf(stores, 'b')).toMatchObject({ member: undefined, unlogged: undefined });
    await stores.store.note(1, { what: 'joined', member: memberOf('a') });
    expect((await entryOf(stores, 'a'))?.unlogged).toBeUndefined();
  });

  test("a registrar's observations are listed until they are cleared, and do not count as a member", async () => {
    const { store } = fresh();
    const observations = { unchangedMs: new Map([['1.2.token', 700]]), brakedMs: 30 };
    await store.saveObservations(observations);
    expect(await store.list()).toEqual({ entries: [], overrides: new Map(), observations, malformed: [] });
    expect(await store.count()).toBe(0);
    await store.saveObservations({ unchangedMs: new Map(), brakedMs: 0 });
    expect((await store.list()).observations).toBeUndefined();
  });

  test('heartbeats and annotations do not interfere', async () => {
    const stores = fresh();
    await joined(stores, 'a');
    const before = await entryOf(stores, 'a');
    await stores.store.note(1, { what: 'joined', member: memberOf('a') });
    expect((await entryOf(stores, 'a'))?.record).toEqual(before?.record);
    expect((await leaseOf(stores, 'a').renew(5)).applied).toBe(true);
    expect((await entryOf(stores, 'a'))?.logged?.slot).toBe(1);
  });

  test('removes a departed member once the log records its departure or never had it, unless it has changed since', async () => {
    const stores = fresh();
    const { store } = stores;
    await joined(stores, 'a', 'b');
    await store.remove((await entryOf(stores, 'a'))!); // it is still live
    await leaseOf(stores, 'a').resign();
    await leaseOf(stores, 'b').resign();
    const seen = (await entryOf(stores, 'a'))!;
    await store.note(1, { what: 'joined', member: memberOf('a') });
    await store.remove(seen); // it was annotated since
    await store.remove((await entryOf(stores, 'a'))!); // the log has it as joined
    expect((await store.list()).entries).toHaveLength(2);
    await store.note(2, { what: 'left', member: memberOf('a') });
    for (const { entries } of [await store.list()]) for (const entry of entries) await store.remove(entry);
    await store.remove(seen); // again
    expect((await store.list()).entries).toEqual([]);
  });
}

describe('in the simulator', () => {
  contract(() => new ClusterSimulation(1).stores());
});

onEachEngine('the store of a cluster', (endpoint) => {
  let table: TestTable;
  let stores: Stores;
  beforeAll(async () => {
    table = await freshTable(endpoint);
  });
  const fresh = () => {
    const { client, tableName } = table;
    const cluster = `shop-${randomBytes(6).toString('hex')}`;
    const store = new DynamoClusterStore(client, tableName, cluster);
    stores = { cluster, store, leaseAt: (place) => new DynamoLeaseStore(client, tableName, place) };
    return stores;
  };
  contract(fresh);

  const spoil = (sk: string, path: string, value: Item[string]) =>
    table.client.send(
      new UpdateItemCommand({
        TableName: table.tableName,
        Key: keyOf({ pk: clusterKey(stores.cluster) }, sk),
        UpdateExpression: `SET ${path.replace(/\w+/g, '#$&')} = :v`,
        ExpressionAttributeNames: Object.fromEntries(path.split('.').map((part) => [`#${part}`, part])),
        ExpressionAttributeValues: { ':v': value },
      }),
    );

  const itemAt = async (sk: string) => {
    const Key = keyOf({ pk: clusterKey(stores.cluster) }, sk);
    return (await table.client.send(new GetItemCommand({ TableName: table.tableName, Key, ConsistentRead: true })))
      .Item;
  };

  test('a leave is recorded on an unrenewed item that an earlier release has annotated, so it is logged once', async () => {
    const { store } = fresh();
    await joined(stores, 'a');
    await store.note(1, { what: 'joined', member: memberOf('a') });
    await spoil((await entryOf(stores, 'a'))!.place.sk, 'beat', { N: '0' });
    expect(await store.note(1, { what: 'joined', member: memberOf('a') })).toBe(true);
    expect(await store.note(2, { what: 'left', member: memberOf('a') })).toBe(true);
    expect((await entryOf(stores, 'a'))?.logged).toMatchObject({ slot: 2, left: true });
  });

  test.each<[string, Item[string]]>([
    ['term', { S: 'one' }],
    ['format', { N: '2' }],
    ['value.status', { S: 'asleep' }],
    ['value.metadata', { M: { a: { N: '1' } } }],
    ['logged', { S: 'yes' }],
    ['logged.slot', { N: '0' }],
    ['logged.details.status', { N: '7' }],
  ])(
    'a member whose `%s` is corrupt (%o) is reported and left unchanged, and the others are listed',
    async (path, value) => {
      const { store } = fresh();
      await joined(stores, 'a', 'b');
      const hasLeft = !path.startsWith('value'); // removable, except for the corruption
      if (hasLeft) await leaseOf(stores, 'a').resign();
      await store.note(1, { what: 'left', member: memberOf('a') });
      const seen = (await entryOf(stores, 'a'))!;
      await spoil(seen.place.sk, path, value);
      const item = await itemAt(seen.place.sk);
      const { entries, malformed } = await store.list();
      expect(entries.map(({ id }) => id)).toEqual(['b']);
      expect(malformed).toEqual([
        expect.objectContaining({ message: expect.stringContaining('member "a" of cluster') }),
      ]);
      await store.remove(seen);
      if (hasLeft) await store.note(9, { what: 'left', member: memberOf('a') }); // a condition cannot inspect a value's content
      expect(await itemAt(seen.place.sk)).toEqual(item);
    },
  );

  test('a corrupt secret is reported without being revealed', async () => {
    const { store } = fresh();
    await store.secret('a secret of the peers');
    await spoil('peers', 'secret', { S: 'too short' });
    const error = await store.secret('another secret').catch((thrown: Error) => thrown);
    expect(error).toMatchObject({ code: 'MalformedRecord', message: expect.stringContaining('secret of the peers') });
    expect(JSON.stringify([error, String(error)])).not.toContain('too short');
  });

  test('a corrupt override is reported, and hides no member', async () => {
    const { store } = fresh();
    await joined(stores, 'a');
    await store.override('a', { status: 'down' });
    await spoil('override#a', 'status', { N: '1' });
    const { entries, malformed } = await store.list();
    expect(entries[0]?.member?.status).toBe('up');
    expect(malformed).toHaveLength(1);
    await store.override('a', undefined);
    expect((await store.list()).malformed).toEqual([]);
  });

  test('lists members that fill more than one page', async () => {
    const { store } = fresh();
    const ids = Array.from({ length: 5 }, (_, n) => `m${n}`);
    await joined(stores, ...ids);
    for (const id of ids) {
      await spoil(memberKeys(stores.cluster, id, incarnationOf(id)).sk, 'ballast', { S: 'x'.repeat(300_000) });
    }
    expect((await store.list()).entries.map(({ id }) => id)).toEqual(ids);
    expect(await store.count()).toBe(5);
  });
});
