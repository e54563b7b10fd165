/** A signal that is passed in place of the options. Each message is emitted once, so each row has another method. */
import { expect, onTestFinished, vi } from 'vitest';
import { MultiMutex, Mutex } from '../../lib/recipes/index.js';
import type { Scene } from '../support/scene.js';
import { test } from '../support/virtual-scene.js';

const lockIn = (scene: Scene) => ({ name: 'x', tableName: scene.table.tableName, client: scene.client() });

const CALLS: Record<string, (scene: Scene, options: object) => Promise<unknown>> = {
  'acquire()': async (scene, options) => (await new Mutex(lockIn(scene)).acquire(options)).release(),
  'run()': (scene, options) => new Mutex(lockIn(scene)).run(() => {}, options),
  'tryAcquire()': async (scene, options) =>
    (await new MultiMutex({ ...lockIn(scene), keys: ['a'] }).tryAcquire(options))!.release(),
  'campaign()': async (scene, options) => (await scene.candidate().election.campaign(options)).resign(),
};

test.for(Object.keys(CALLS))('%s works, and warns once unless the signal is in braces', async (method, { scene }) => {
  const emitWarning = vi.spyOn(process, 'emitWarning').mockImplementation(() => {});
  onTestFinished(() => emitWarning.mockRestore());
  const { signal } = new AbortController();
  const call = CALLS[method]!;
  await call(scene, { signal });
  expect(emitWarning).not.toHaveBeenCalled();
  await call(scene, signal);
  await call(scene, signal);
  expect(emitWarning.mock.calls).toEqual([
    [expect.stringContaining(`${method} was given an AbortSignal`), { type: 'TenureWarning', code: 'NoEffect' }],
  ]);
});
