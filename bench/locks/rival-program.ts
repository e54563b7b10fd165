/**
 * Takes and releases one key as often as it can, and prints how often. It prints an empty line when it is ready, and
 * starts when its input ends, so that all rivals start together.
 */
import { once } from 'node:events';
import { givenTask } from '../../lib/local/process/supervisor-channel.js';
import { type LockerSettings, lockersOf } from './lockers.js';
import type { LockSystem } from './report.js';

export interface RivalTask extends LockerSettings {
  readonly system: LockSystem;
  readonly durationMs: number;
}

const WARM_UPS = 20;

const { system, durationMs, ...settings } = givenTask<RivalTask>();
const lock = lockersOf(settings)[system];

for (let n = 0; n < WARM_UPS; n += 1) {
  const release = await lock(`warm-up:${process.pid}:${n}`);
  await release();
}
console.log();
await once(process.stdin.resume(), 'end');

let acquisitions = 0;
setTimeout(() => {
  console.log(JSON.stringify(acquisitions));
  process.exit();
}, durationMs);
for (;;) {
  const release = await lock('contended');
  acquisitions += 1;
  await release();
}
