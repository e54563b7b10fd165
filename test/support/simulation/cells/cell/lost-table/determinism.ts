/** Runs the stores on DynamoDB reproducibly. They draw ids from the system, and compress snapshots on Node's threads. */
import { syncBuiltinESMExports } from 'node:module';
import { Transform } from 'node:stream';
import { setImmediate } from 'node:timers/promises';
import zlib from 'node:zlib';
import { systemRandom } from '../../../../../../lib/base/random.js';
import { SimulatedHost } from '../../../../../../lib/simulation/kernel/machine.js';
import type { Scheduler } from '../../../../../../lib/simulation/kernel/scheduler.js';

/** Streams take many ticks, which the scheduler does not wait for. They get them this often. */
const SLICE_MS = 20;
const MAX_MS = 3_600_000;

const atOnce = (convert: (input: Buffer) => Buffer) => (): Transform => {
  const pieces: Buffer[] = [];
  return new Transform({
    transform: (piece, _, done) => done(void pieces.push(piece)),
    flush(done) {
      try {
        done(null, convert(Buffer.concat(pieces)));
      } catch (error) {
        done(error as Error);
      }
    },
  });
};

function setStreams(streams: Record<string, unknown>): void {
  for (const [name, value] of Object.entries(streams)) Object.defineProperty(zlib, name, { value });
  syncBuiltinESMExports();
}

/** Advances virtual time until the script has ended, or `check` throws. */
export async function play(world: Scheduler, script: () => Promise<void>, check: () => void): Promise<void> {
  const { createDeflateRaw, createInflateRaw } = zlib;
  const random = { ...systemRandom };
  setStreams({ createDeflateRaw: atOnce(zlib.deflateRawSync), createInflateRaw: atOnce(zlib.inflateRawSync) });
  Object.assign(systemRandom, new SimulatedHost(world, 1, 0).random);
  try {
    let hasEnded = false;
    const running = script();
    void running.catch(() => {}).then(() => (hasEnded = true));
    while (!hasEnded) {
      if (world.now > MAX_MS) throw new Error('The script does not end.');
      await world.runUntil(world.now + SLICE_MS, check);
      await setImmediate();
    }
    await running;
  } finally {
    setStreams({ createDeflateRaw, createInflateRaw });
    Object.assign(systemRandom, random);
  }
}
