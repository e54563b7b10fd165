/** No call ignores an argument. Each refuses an unknown option, and a signal in place of its options. */
import { expect } from 'vitest';
import { leaseApi } from '../../lib/http/index.js';
import { createTable } from '../../lib/index.js';
import { MultiMutex, Mutex } from '../../lib/recipes/index.js';
import { heartbeater, leaderOnly, meter } from '../../lib/serverless/index.js';
import { Cluster } from '../../lib/tasks/cluster/index.js';
import { Workforce } from '../../lib/tasks/workforce/index.js';
import { TestWorld } from '../../lib/testing/index.js';
import type { Scene } from '../support/scene.js';
import { test } from '../support/virtual-scene.js';

type Call = (scene: Scene, options: object) => unknown;

const nothing = () => {};
const onTable = (scene: Scene) => ({ tableName: scene.table.tableName, client: scene.client() });
const named = (scene: Scene) => ({ name: 'x', ...onTable(scene) });
const electionIn = (scene: Scene) => scene.candidate().election;

const WITH_SIGNAL: Record<string, Call> = {
  'acquire()': async (scene, options) => (await new Mutex(named(scene)).acquire(options)).release(),
  'run()': (scene, options) => new Mutex(named(scene)).run(nothing, options),
  'tryAcquire()': async (scene, options) =>
    (await new MultiMutex({ ...named(scene), keys: ['a'] }).tryAcquire(options))!.release(),
  'campaign()': async (scene, options) => (await electionIn(scene).campaign(options)).resign(),
  'tryRun()': (scene, options) => electionIn(scene).tryRun(nothing, options),
  'observe()': (scene, options) => electionIn(scene).observe(options),
};

const OTHERS: Record<string, Call> = {
  'challenge()': (scene, options) => electionIn(scene).challenge(options),
  'revoke()': (scene, options) => electionIn(scene).revoke({ term: 1, holder: 'a', ...options }),
  'resign()': async (scene, options) => (await scene.candidate().lead()).resign(options),
  'fence.stamp()': async (scene, options) => (await scene.candidate().lead()).fence.stamp({ Item: {} }, options),
  'fence.refused()': async (scene, options) => (await scene.candidate().lead()).fence.refused(new Error(), options),
  '`healthCheck`': (scene, options) => scene.candidate({ healthCheck: { check: nothing, ...options } }),
  'createTable()': (scene, options) => createTable({ ...onTable(scene), ...options }),
  'heartbeater()': (_, options) => heartbeater(nothing, options),
  'leaderOnly()': (scene, options) => leaderOnly(electionIn(scene), nothing, options),
  'meter()': (scene, options) => meter(electionIn(scene), { add: nothing, flush: nothing }, options),
  'A lease API': (scene, options) => leaseApi({ ...onTable(scene), ...options }),
  'The second argument of leaseApi()': (scene, options) => leaseApi(onTable(scene), options),
  'close()': (scene, options) =>
    new Workforce({ cluster: new Cluster(named(scene)), name: 'sums', tableName: 'work' }).close(options),
  'A TestWorld': (_, options) => new TestWorld(options),
};

test.for(Object.entries({ ...WITH_SIGNAL, ...OTHERS }))(
  '%s refuses an unknown option',
  async ([what, call], { scene }) => {
    await expect((async () => call(scene, { label: 'x' }))()).rejects.toMatchObject({
      code: 'BadOption',
      message: expect.stringContaining(`Unknown option \`label\`. ${what} accepts: `),
    });
  },
);

test.for(Object.entries(WITH_SIGNAL))('%s takes a signal only in braces', async ([, call], { scene }) => {
  const { signal } = new AbortController();
  await call(scene, { signal });
  await expect((async () => call(scene, signal))()).rejects.toMatchObject({
    code: 'BadOption',
    message: expect.stringContaining('`{ signal }`'),
  });
});

// Ignoring it would leave the API open.
test('a lease API refuses `guard` in place of `guards`', ({ scene }) => {
  expect(() => leaseApi(onTable(scene), { guard: nothing } as never)).toThrow(/Unknown option `guard`.*guards/);
});

test("a pool's close() can be the listener of a process's signal", async ({ scene }) => {
  await expect(OTHERS['close()']!(scene, 'SIGTERM' as never)).resolves.toBeUndefined();
});

test('an election refuses a listener of an unknown event', ({ scene }) => {
  expect(() => electionIn(scene).on('electd' as 'elected', nothing)).toThrow(/no event "electd".*elected/);
});
