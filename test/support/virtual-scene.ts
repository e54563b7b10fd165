/** The `scene` of `scene.ts` on the virtual clock and a table in memory: waiting for a lease takes no real time. */

import { test as base, vi } from 'vitest';
import { systemRandom } from '../../lib/base/random.js';
import { SeededRandom } from '../../lib/base/seeded-random.js';
import { Scene } from './scene.js';
import { VirtualEngine } from './virtual-engine.js';
import { startVirtualTime } from './virtual-time.js';

/** Seeds the jitter, which is all that could differ between two runs. */
const SEED = Number(process.env.SIMULATION_SEED ?? 1);

export const test = base.extend<{ scene: Scene }>({
  scene: async ({ onTestFailed }, use) => {
    onTestFailed(() => console.error(`Seed of the failed test: SIMULATION_SEED=${SEED}`));
    const engine = new VirtualEngine();
    // Before the clock is replaced: the SDK reads its configuration files during its first request.
    const scene = new Scene(await engine.freshTable(), () => engine.startProxy());
    const random = new SeededRandom(SEED);
    const jitter = vi.spyOn(systemRandom, 'unit').mockImplementation(() => random.unit());
    const stop = startVirtualTime();
    try {
      await use(scene);
      await scene.end();
    } finally {
      stop();
      jitter.mockRestore();
    }
  },
});
