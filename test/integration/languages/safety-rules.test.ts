/** Each safety rule that the clients share, against every client that has its feature. See `drivers/clients.ts`. */
import { randomBytes } from 'node:crypto';
import { beforeAll, describe, expect, inject } from 'vitest';
import { realClock } from '../../../lib/base/clock.js';
import { engineClient } from '../../../lib/local/engine/engine.js';
import { Cluster } from '../../../lib/tasks/cluster/index.js';
import { createWorkTable, Workforce } from '../../../lib/tasks/workforce/index.js';
import { ignoreStalls } from '../../support/ignore-stalls.js';
import { type Scene, test } from '../../support/scene.js';
import { until } from '../../support/until.js';
import { buildGoDriver, Drivers, LOCK_DRIVERS, POOL_DRIVERS } from './drivers/clients.js';

ignoreStalls();

const TASKS_TABLE = `tasks-${randomBytes(4).toString('hex')}`;
/** The default lease of a member, which limits each grant of a claim. */
const MEMBER_LEASE_MS = 30_000;
/** The longest freeze that a test must survive. */
const FREEZE_MS = 4_000;

/** How each client that has keys words its refusal. */
const REFUSALS = [
  ['Node', { missing: /`key` must be .*undefined/, empty: /`key` must be a non-empty string/ }],
  ['Python', { missing: /TypeError: key must be a string, but is None/, empty: /Problem: .*key/ }],
  ['Go', { missing: /needs either a Key/, empty: /needs either a Key/ }],
] as const;

beforeAll(buildGoDriver, 600_000);
beforeAll(() => createWorkTable({ client: engineClient(inject('engines').main.endpoint), tableName: TASKS_TABLE }));

function elapse(ms: number): Promise<unknown> {
  const endMs = realClock.now().mono + ms;
  return until(`${ms} ms to pass`, () => realClock.now().mono >= endMs);
}

/** Cuts the holder `a` off from the table while it works, and waits until `b` has taken over. */
async function failOver(scene: Scene, command: string[]) {
  const drivers = new Drivers(scene, command);
  const proxy = await scene.proxy();
  const a = await drivers.start({ ID: 'a', KEY: 'order-17' }, proxy);
  await drivers.waitFor('a starts');
  proxy.partition(true);
  // A rival waits for a whole lease, so this late start leaves time for a frozen holder to notice its loss.
  await elapse(FREEZE_MS);
  const b = await drivers.start({ ID: 'b', KEY: 'order-17' });
  await drivers.waitFor('b starts');
  return { drivers, proxy, a, b };
}

async function openPool(scene: Scene): Promise<Workforce> {
  const { client, tableName } = scene.table;
  const cluster = new Cluster({ name: scene.name, tableName, client, leaseMs: 60_000, pollMs: 500 });
  scene.afterwards(() => cluster.close());
  const pool = new Workforce({ cluster, name: 'sums', tableName: TASKS_TABLE, lanes: 1 });
  scene.afterwards(() => pool.close());
  await pool.submit('later', { delayMs: 3_600_000 }); // the agent cannot create a pool
  return pool;
}

describe.concurrent.for(Object.entries(LOCK_DRIVERS))('the leases of %s', ([, command]) => {
  test('work is told to stop before the next holder starts, and its call fails', async ({ scene }) => {
    const { drivers, proxy, a, b } = await failOver(scene, command);
    expect(drivers.lines(), 'the order of the work').toEqual(['a starts', 'a is told to stop', 'b starts']);
    proxy.partition(false);
    for (const driver of [a, b]) driver.child.stdin!.end();
    expect([await a.ended, await b.ended], `only the lost lease fails its call\n${a.err}${b.err}`).toEqual([75, 0]);
  });
});

describe.concurrent.for(REFUSALS)('the lock keys of %s', ([client, refusals]) => {
  async function lock(scene: Scene, env: Record<string, string>) {
    const drivers = new Drivers(scene, LOCK_DRIVERS[client]);
    const driver = await drivers.start({ ID: 'a', ...env });
    driver.child.stdin!.end();
    return { code: await driver.ended, work: drivers.lines(), error: driver.err };
  }

  test('a missing or empty key is refused, unless the lock is said to have none', async ({ scene }) => {
    expect(await lock(scene, {})).toEqual({ code: 1, work: [], error: expect.stringMatching(refusals.missing) });
    expect(await lock(scene, { KEY: '' })).toEqual({ code: 1, work: [], error: expect.stringMatching(refusals.empty) });
    expect(await lock(scene, { NO_KEY: 'true' })).toMatchObject({ code: 0, work: ['a starts'] });
  });
});

describe.concurrent.for(Object.entries(POOL_DRIVERS))('the tasks of %s', ([, command]) => {
  test('a result that was not stored says why, and its task runs once', async ({ scene }) => {
    const pool = await openPool(scene);
    const keys = ['large', 'not-json', 'plain'];
    for (const key of keys) await pool.submit(key, { key });
    const drivers = new Drivers(scene, [...command, 'work']);
    await drivers.start({ TASKS_TABLE });
    const results = await Array.fromAsync(pool.gather(keys), ({ state, value, error }) => [state, value, error]);
    expect(results).toEqual([
      ['done', undefined, expect.stringMatching(/was not stored.*bytes/)],
      ['done', undefined, expect.stringMatching(/was not stored.*(BigInt|Decimal)/i)],
      ['done', 'plain', undefined],
    ]);
    expect(drivers.lines().sort()).toEqual(keys.flatMap((key) => [`${key} ends`, `${key} starts`]));
  });

  test('a conflict differs from a repeat, alone and in a list', async ({ scene }) => {
    await openPool(scene);
    const drivers = new Drivers(scene, [...command, 'submit', '30 cents', '30 cents', '50 cents']);
    const submitter = await drivers.start({ TASKS_TABLE });
    expect(await submitter.ended, submitter.err).toBe(0);
    expect(drivers.lines()).toEqual(['new', 'repeat', 'conflict', 'new', 'repeat', 'conflict']);
  });

  test('a cancelled task holds up its ordered group until its handler ends', async ({ scene }) => {
    const pool = await openPool(scene);
    for (const key of ['slow', 'next']) await pool.submit(key, { key, group: 'account-7', ordered: true });
    const drivers = new Drivers(scene, [...command, 'work']);
    const worker = await drivers.start({ TASKS_TABLE });
    await drivers.waitFor('slow starts');
    await drivers.start({ TASKS_TABLE }); // a free worker, which could overtake
    expect(await pool.cancel('slow')).toBe(true);
    await elapse(MEMBER_LEASE_MS + FREEZE_MS); // beyond the claim's first grant
    // An agent can claim a task for its busy program, which delays the start that would show the fault.
    expect((await pool.context.tasks.read('next'))!.attempt, 'the claim of the next task').toBeUndefined();
    worker.child.stdin!.end();
    await drivers.waitFor('next ends');
    expect(drivers.lines()).toEqual(['slow starts', 'slow ends', 'next starts', 'next ends']);
  });
});
