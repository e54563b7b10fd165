/** `tenure lock`, and keyed locks beside the election commands. */
import { execFileSync } from 'node:child_process';
import { BatchWriteItemCommand, GetItemCommand, PutItemCommand } from '@aws-sdk/client-dynamodb';
import { describe, expect } from 'vitest';
import { discover } from '../../../lib/cli/commands/operations/console-discovery.js';
import { Connection } from '../../../lib/cli/connection.js';
import { keyOf } from '../../../lib/dynamo/item.js';
import { DynamoLeaseStore } from '../../../lib/lease/dynamodb.js';
import { electionKeys } from '../../../lib/lease/key.js';
import { onItemsOf } from '../../../lib/names/access.js';
import { type Lease, type Lock, Mutex, ReadWriteLock, Semaphore } from '../../../lib/recipes/index.js';
import { mutexKeys, type PermitKeys, permitKeys, writerKeys } from '../../../lib/recipes/lock-keys.js';
import { readLeases, revokeLease } from '../../../lib/recipes/operator/leases.js';
import type { HeldLease } from '../../../lib/recipes/operator/table-scan.js';
import { tableArn } from '../../support/dynamo-rules/policy.js';
import { startRulesProxy } from '../../support/dynamo-rules/proxy.js';
import { ignoreStalls } from '../../support/ignore-stalls.js';
import { type Scene, untilAborted } from '../../support/scene.js';
import { freshTable } from '../../support/table.js';
import { until } from '../../support/until.js';
import { test } from './cli.js';
import { type CliResult, tenure } from './in-process.js';

ignoreStalls();

const KEY = 'user:42';
const TOKEN = 1_767_225_600_000;

const optionsOf = ({ name, table }: Scene, id: string, key: string | undefined, leaseMs = 600_000) => ({
  name,
  ...(key !== undefined && { key }),
  id,
  leaseMs,
  pollMs: 50,
  tableName: table.tableName,
  client: table.client,
});

async function hold<L extends Lease>(scene: Scene, lock: Lock<L>): Promise<L> {
  const lease = await lock.acquire();
  scene.afterwards(() => lease.release());
  return lease;
}

/** Stores the lease of a holder that sends no heartbeats. */
async function plant(
  { table }: Pick<Scene, 'table'>,
  { place }: PermitKeys,
  holder: string,
  at = Date.now(),
): Promise<void> {
  const ownership = { term: TOKEN, attempt: `attempt-${place.sk}`, holder };
  const declare = { leaseMs: 600_000, renewMs: 200_000, priority: 0 };
  await new DynamoLeaseStore(table.client, table.tableName, place).create({ ownership, declare, at });
}

const lock = ({ table, name }: Scene, command: string, ...args: string[]): Promise<CliResult> =>
  tenure('--table', table.tableName, '--endpoint', table.endpoint, 'lock', command, name, ...args);

const leasesOf = async (scene: Scene, ...args: string[]) =>
  JSON.parse((await lock(scene, 'status', '--json', ...args)).out).leases;

describe.concurrent('tenure lock', () => {
  test.for([KEY, undefined])(
    "shows and revokes every kind with a lock's permissions: key %s",
    async (key, { scene }) => {
      const { name, table } = scene;
      const mutex = await hold(scene, new Mutex(optionsOf(scene, 'ada', key)));
      await plant(scene, permitKeys({ name, key }, 99), 'ben', Date.now() - 700_000);
      await (await new ReadWriteLock(optionsOf(scene, 'cy', key)).writeLock.acquire()).release();
      await hold(scene, new ReadWriteLock(optionsOf(scene, 'di', key)).readLock);
      await hold(scene, new Mutex(optionsOf(scene, 'other', 'user:4')));
      const partitions = [`lock#${name}#*`, `mutex.${name}`, `lock.${name}`, `semaphore.${name}.*`];
      const statement = {
        Effect: 'Allow',
        Action: ['dynamodb:GetItem', 'dynamodb:Query', 'dynamodb:UpdateItem'],
        Resource: tableArn(table.tableName),
        Condition: onItemsOf(partitions.map((partition) => `election#${partition}`)),
      };
      const requests: string[] = [];
      const onRequest = ({ op }: { op: string }) => requests.push(op);
      const proxy = await startRulesProxy({ target: table.endpoint, seed: 1, policy: [statement], onRequest });
      scene.afterwards(() => proxy.stop());
      const run = (command: string, ...args: string[]) =>
        tenure(
          'lock',
          command,
          name,
          ...(key ? [key] : []),
          ...args,
          '--table',
          table.tableName,
          '--endpoint',
          proxy.endpoint,
        );

      const { code, out } = await run('status');
      expect(code).toBe(0);
      if (key !== undefined) expect(requests).toEqual(['Query']);
      expect(out.trimEnd().split('\n').slice(2)).toEqual([
        expect.stringMatching(`^mutex +ada +${mutex.token} .* ago +10 min +held$`),
        expect.stringMatching(`^permit-99 +ben +${TOKEN} .* looks dead$`),
        expect.stringMatching(/^reader-\d+ +di .* held$/),
      ]);
      const { leases } = JSON.parse((await run('status', '--json')).out);
      expect(leases).toMatchObject([{ state: 'held' }, { state: 'silent' }, { part: 'writer', state: 'free' }, {}]);
      for (const { token, holder } of leases.filter(({ holder }: { holder?: string }) => holder)) {
        const revoked = await run('revoke', '--token', String(token), '--holder', holder, '--yes', '--json');
        expect(JSON.parse(revoked.out)).toMatchObject({ outcome: 'revoked', lease: { state: 'revoked', token } });
      }
      expect(await run('status')).toMatchObject({ code: 3, out: expect.stringMatching(/ada .* revoked\n/) });
      expect(await leasesOf(scene, 'user:4')).toMatchObject([{ state: 'held' }]);
      const { place } = mutexKeys({ name, key });
      const read = new GetItemCommand({
        TableName: table.tableName,
        Key: keyOf(place, place.sk),
        ConsistentRead: true,
      });
      expect(Number((await table.client.send(read)).Item?.expiresAt?.N)).toBeGreaterThan(Date.now() / 1000);
    },
  );

  const KINDS = {
    mutex: (options: ReturnType<typeof optionsOf>) => [new Mutex(options), new Mutex(options)],
    permit: (options: ReturnType<typeof optionsOf>) => [0, 1].map(() => new Semaphore({ ...options, permits: 1 })),
    reader: (options: ReturnType<typeof optionsOf>) => [
      new ReadWriteLock(options).readLock,
      new ReadWriteLock(options).writeLock,
    ],
    writer: (options: ReturnType<typeof optionsOf>) => [
      new ReadWriteLock(options).writeLock,
      new ReadWriteLock(options).readLock,
    ],
  } satisfies Record<string, (options: ReturnType<typeof optionsOf>) => Lock<Lease>[]>;

  /** The holder's lock, and one that it blocks in another process. */
  function rivals(scene: Scene, kind: keyof typeof KINDS, leaseMs?: number): [Lock<Lease>, Lock<Lease>] {
    const client = scene.table.client;
    const ofOtherProcess = { send: client.send.bind(client) } as typeof client;
    const [held] = KINDS[kind](optionsOf(scene, 'ada', KEY, leaseMs));
    const [, blocked] = KINDS[kind]({ ...optionsOf(scene, 'ben', KEY), client: ofOtherProcess });
    return [held!, blocked!];
  }

  const kinds = Object.keys(KINDS) as (keyof typeof KINDS)[];

  test.for(kinds)('a revoked %s stops, and only then a waiter gets the lock', async (kind, { scene }) => {
    const [held, blocked] = rivals(scene, kind, 4_000);
    const lease = await hold(scene, held);
    const [{ token }] = await leasesOf(scene, KEY);
    const next = hold(scene, blocked).then(() => lease.remainingMs());
    expect((await lock(scene, 'revoke', KEY, '--token', String(token), '--holder', 'ada', '--yes')).code).toBe(0);
    await untilAborted(lease);
    expect(lease.signal.reason.details.reason).toBe('revoked');
    expect(await next).toBe(0);
  });

  test.for(kinds)('--dead frees a revoked %s without its lease of ten minutes', async (kind, { scene }) => {
    const [held, blocked] = rivals(scene, kind);
    await hold(scene, held);
    const [{ token }] = await leasesOf(scene, KEY);
    const revoke = (...flags: string[]) =>
      lock(scene, 'revoke', KEY, '--token', String(token), '--holder', 'ada', '--yes', ...flags);
    expect((await revoke()).code).toBe(0);
    expect(await revoke()).toMatchObject({ code: 3, err: expect.stringContaining('revoked.') });
    expect((await revoke('--dead')).code).toBe(0);
    await hold(scene, blocked);
  });

  test('a revocation counts although a waiter has since had the lock, and never hits that waiter', async ({
    scene,
  }) => {
    const id = { name: scene.name, key: KEY };
    await plant(scene, mutexKeys(id), 'ada');
    const connection = new Connection({ table: scene.table.tableName, endpoint: scene.table.endpoint, color: false });
    scene.afterwards(() => connection.close());
    let waiter: Promise<Lease> | undefined;
    connection.client.middlewareStack.add((next, { commandName }) => async (args) => {
      const result = await next(args);
      if (commandName === 'UpdateItemCommand') waiter ??= hold(scene, new Mutex(optionsOf(scene, 'ben', KEY)));
      await waiter;
      return result;
    });
    const { leases } = await readLeases(connection, id);
    expect(await revokeLease(connection, leases[0]!, true)).toMatchObject({ revoked: true, record: { holder: 'ben' } });
    expect(await revokeLease(connection, leases[0]!, true)).toMatchObject({
      revoked: false,
      record: { holder: 'ben' },
    });
  });

  test('refuses an ambiguous token, even if one of its leases has ended', async ({ scene }) => {
    for (const n of [0, 1]) await plant(scene, permitKeys({ name: scene.name, key: KEY }, n), 'ada');
    const revoke = (...flags: string[]) => lock(scene, 'revoke', KEY, '--token', String(TOKEN), '--yes', ...flags);
    const advice = 'Add --part permit-0 (ada, held) or --part permit-1 (ada, held).';
    expect(await revoke()).toMatchObject({ code: 2, err: expect.stringContaining(advice) });
    expect((await revoke('--part', 'permit-1', '--dead')).code).toBe(0);
    expect((await revoke()).code).toBe(2);
    expect(await leasesOf(scene, KEY)).toMatchObject([{ state: 'held' }, { state: 'free', dead: true }]);
  });

  test('revokes nothing for another token, holder or key, or without confirmation', async ({ scene, cli }) => {
    await plant(scene, mutexKeys({ name: scene.name, key: KEY }), 'ada');
    const present = { code: 3, err: expect.stringContaining(`It has token ${TOKEN} of ada (mutex): held.`) };
    const unused = { code: 3, err: expect.stringContaining('never used') };
    const token = ['--token', String(TOKEN)];
    expect(await lock(scene, 'revoke', KEY, '--token', '7', '--yes')).toMatchObject(present);
    expect(await lock(scene, 'revoke', KEY, ...token, '--holder', 'ben', '--yes')).toMatchObject(present);
    expect(await lock(scene, 'revoke', 'user:4', ...token, '--yes')).toMatchObject(unused);
    const unconfirmed = await cli.run(['lock', 'revoke', scene.name, KEY, ...token]);
    expect(unconfirmed).toMatchObject({ code: 2, err: expect.stringContaining('add --yes') });
    expect(await leasesOf(scene, KEY)).toMatchObject([{ state: 'held' }]);
  });

  test('an unused key, a free lock and a malformed lease are told apart', async ({ scene }) => {
    const { name, table } = scene;
    expect(await lock(scene, 'status', KEY)).toMatchObject({ code: 3, out: expect.stringContaining('never used') });
    await new Mutex(optionsOf(scene, 'ada', KEY)).run(() => {});
    const out = expect.stringMatching(/mutex +ada .* free \(resigned\)\n$/);
    expect(await lock(scene, 'status', KEY)).toMatchObject({ code: 3, out });
    const { place } = permitKeys({ name, key: KEY }, 0);
    await table.client.send(new PutItemCommand({ TableName: table.tableName, Item: keyOf(place, place.sk) }));
    expect(await lock(scene, 'status', KEY)).toMatchObject({ code: 1, out, err: expect.stringContaining('permit 0') });
  });

  const KEYS = ['-x', '--help', '--json', '--', ` a'b" $(c) #`, 'a\nb\u001b[2J\u202e\0', `${'é'.repeat(511)}ab`];
  test.for(KEYS.map((key, n) => [n, key] as const))('keys stay text: %i', async ([, key], { scene }) => {
    await plant(scene, mutexKeys({ name: scene.name, key }), 'ada');
    expect(JSON.parse((await lock(scene, 'status', '--json', '--', key)).out)).toMatchObject({ key, leases: [{}] });
    const { out } = await lock(scene, 'status', '--', key);
    const shown = /for key (.*)\n/.exec(out)![1]!;
    expect((await lock(scene, 'ls')).out).toContain(`  ${shown}\n`);
    expect(JSON.parse((await lock(scene, 'ls', '--json')).out)).toMatchObject([{ key }]);
    const revoked = await lock(scene, 'revoke', '--json-key', shown, '--token', String(TOKEN), '--yes');
    expect(revoked).toMatchObject({ code: 0, out: expect.stringContaining(shown) });
    expect((out + revoked.out).match(/\p{C}/gu)).toEqual(Array(4).fill('\n'));
  });

  test.for([
    [['status', 'user:42'], 'second argument'],
    [['ls', 'user:42'], '1 to 48 letters'],
    [['status', 'orders', ''], 'non-empty'],
    [['status', 'orders', 'x'.repeat(1_025)], '1024 bytes'],
    [['status', 'orders', '42', '--json-key'], 'JSON string'],
    [['revoke', 'orders', '--token', 'x'], '--token must be a positive integer'],
  ] as const)('bad input exits with 2: %#', async ([args, message], { cli }) => {
    expect(await cli.runInProcess(['lock', ...args])).toMatchObject({ code: 2, err: expect.stringContaining(message) });
  });
});

describe('tenure lock ls', () => {
  const listed = async (scene: Scene): Promise<HeldLease[]> => JSON.parse((await lock(scene, 'ls', '--json')).out);

  test.for([KEY, undefined])('lists every kind of one name, oldest first: key %s', async (key, { scene }) => {
    const { name } = scene;
    await hold(scene, new Mutex(optionsOf(scene, 'ada', key)));
    await hold(scene, new ReadWriteLock(optionsOf(scene, 'di', key)).readLock);
    await plant(scene, permitKeys({ name, key }, 99), 'ben', Date.now() - 700_000);
    await plant(scene, writerKeys({ name, key }), 'cy', Date.now() - 60_000);
    await plant(scene, permitKeys({ name: `${name}.1`, key }, 0), 'of-a-longer-name');
    await new Mutex(optionsOf(scene, 'done', 'free')).run(() => {});
    const leases = await listed(scene);
    expect(leases.map((one) => [one.name, one.key, one.part, one.holder, one.state])).toEqual([
      [name, key, 'permit-99', 'ben', 'silent'],
      [name, key, 'writer', 'cy', 'held'],
      [name, key, 'mutex', 'ada', 'held'],
      [name, key, expect.stringMatching(/^reader-\d+$/), 'di', 'held'],
    ]);
    expect(leases[0]!.heldMs).toBeGreaterThanOrEqual(700_000);
    expect(await lock(scene, 'ls')).toEqual({
      code: 0,
      out: expect.stringMatching(
        `^NAME .* KEY\n${name} +permit-99 +ben +${TOKEN} .* looks dead +${key ? `"${key}"` : '-'}\n`,
      ),
      err: expect.stringMatching(/Scanned \d+ items.* found 4 holders/),
    });
  });

  test('lists a revoked holder until it is declared dead', async ({ scene }) => {
    await plant(scene, mutexKeys({ name: scene.name, key: KEY }), 'ada');
    await lock(scene, 'revoke', KEY, '--token', String(TOKEN), '--yes');
    expect(await listed(scene)).toMatchObject([{ state: 'revoked', previous: 'ada' }]);
    await lock(scene, 'revoke', KEY, '--token', String(TOKEN), '--yes', '--dead');
    expect(await lock(scene, 'ls', '--json')).toMatchObject({ code: 0, out: '[]\n' });
  });

  test('lists all names across pages, without elections, and reports a malformed lease', async () => {
    const table = await freshTable();
    const { client, tableName: TableName, endpoint } = table;
    const place = electionKeys('billing');
    await plant({ table }, { election: 'billing', place }, 'ada');
    const read = new GetItemCommand({ TableName, Key: keyOf(place, place.sk), ConsistentRead: true });
    const { Item } = await client.send(read);
    const keys = Array.from({ length: 1_025 }, (_, n) => String(n).padEnd(1_024, 'x'));
    const puts = keys.map((key, n) => ({
      PutRequest: { Item: { ...Item, ...keyOf(mutexKeys({ name: `name-${n % 2}`, key }).place, 'mutex') } },
    }));
    puts.push({ PutRequest: { Item: { ...keyOf(electionKeys('mutex.broken'), 'leader'), holder: { S: 'ben' } } } });
    while (puts.length > 0) {
      await client.send(new BatchWriteItemCommand({ RequestItems: { [TableName]: puts.splice(0, 25) } }));
    }
    const ls = (...flags: string[]) => tenure('--table', TableName, '--endpoint', endpoint, 'lock', 'ls', ...flags);
    const { code, out, err } = await ls('--json');
    expect((JSON.parse(out) as HeldLease[]).map(({ key }) => key).sort()).toEqual(keys.sort());
    expect(code).toBe(1);
    expect(err).toMatch(/mutex\.broken.*Scanned 1,027 items.* found 1,025 holders/s);
    expect((await ls()).out.trimEnd().split('\n')).toHaveLength(1 + keys.length);
  });
});

test('keyed locks are not elections, and the console does not download them', async ({ scene, cli }) => {
  const { name, table } = scene;
  const keyed = { ...optionsOf(scene, 'locker', 'leader'), name: `keyed-${name}` };
  await new Semaphore({ ...keyed, permits: 1 }).run(() => {});
  await new ReadWriteLock(keyed).readLock.run(() => {});
  await hold(scene, new Mutex(keyed));
  await hold(scene, new Mutex(optionsOf(scene, 'ada', undefined)));
  const election = `mutex.${name}`;
  const watch = cli.start(['watch']);
  await watch.waitForOutput(election, 'out');
  const history = await until('the history', async () => {
    const result = await cli.runInProcess(['history', election]);
    return result.out.includes('ada') ? result : undefined;
  });
  const completion = await cli.run(['complete', '--', 'status', '']);
  const lists = [await cli.runInProcess(['ls']), await cli.runInProcess(['status']), completion, watch];
  for (const { out } of lists) expect(out).toContain(election);
  for (const { out, err } of [...lists, history]) expect(out + err).not.toMatch(/keyed-|locker|malformed/);

  const connection = new Connection({ table: table.tableName, endpoint: table.endpoint, color: false });
  scene.afterwards(() => connection.close());
  let downloaded = '';
  connection.client.middlewareStack.add((next) => async (args) => {
    const result = await next(args);
    downloaded += JSON.stringify(result.output);
    return result;
  });
  expect((await discover(connection)).elections).toContain(election);
  expect(downloaded).toContain(election);
  expect(downloaded).not.toContain('keyed-');
});

test.for([undefined, KEY, "-it's $HOME", 'a\n\u202e\u{e0001}b'])(
  "the command in a waiter's report frees the lock for key %j",
  async (key, { scene }) => {
    await plant(scene, mutexKeys({ name: scene.name, key }), 'ghost', Date.now() - 500_000);
    const told = Promise.withResolvers<Error>();
    const waiting = new Mutex({ ...optionsOf(scene, 'ada', key), onError: told.resolve }).run(({ token }) => token);
    const [, pasted] = (await told.promise).message.split(': tenure ');
    const args = execFileSync('sh', ['-c', `printf '%s\\0' ${pasted}`], { encoding: 'utf8' })
      .split('\0')
      .slice(0, -1);
    expect(args).toContain('--region');
    const result = await tenure('--endpoint', scene.table.endpoint, ...args.toSpliced(2, 0, '--yes'));
    expect(result).toMatchObject({ code: 0 });
    expect(await waiting).toBe(TOKEN + 1);
  },
);
