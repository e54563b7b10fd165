/**
 * Clock faults through libfaketime. Some processes get a skewed wall clock that steps, and others get two clocks that
 * run fast or slow. Without libfaketime, all use the host's clocks.
 */

import { randomUUID } from 'node:crypto';
import { existsSync, rmSync } from 'node:fs';
import { mkdtemp, rename, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { SeededRandom } from '../../../lib/base/seeded-random.js';
import { measureAhead } from './host-clock.js';
import type { Between, ClockTask } from './messages.js';

const LIBRARIES = [
  process.env.LIBFAKETIME ?? '',
  '/usr/lib/x86_64-linux-gnu/faketime/libfaketime.so.1',
  '/usr/lib/aarch64-linux-gnu/faketime/libfaketime.so.1',
  '/usr/lib/faketime/libfaketime.so.1',
  '/usr/lib64/faketime/libfaketime.so.1',
];
const SHARED_MEMORY = '/dev/shm';

/**
 * A process's clock fault. `skew` offsets and steps the wall clock. `rate` changes the speed of both clocks, within the
 * elections' `drift` of 0.01.
 */
type Clock = { readonly kind: 'true' } | { readonly kind: 'skew' } | { readonly kind: 'rate'; rate: number };

const TRUE: Clock = { kind: 'true' };
/** Repeats over the slots: a third drift, and a third are skewed. */
const PATTERN: readonly Clock[] = [
  { kind: 'skew' },
  { kind: 'rate', rate: 1.008 },
  TRUE,
  { kind: 'skew' },
  { kind: 'rate', rate: 0.992 },
  TRUE,
];

/** The environment and settings that give a process its clock. */
export interface Fake {
  readonly env: Record<string, string>;
  readonly task: ClockTask;
}

export class Clocks {
  private constructor(
    private readonly library: string | undefined,
    private readonly ahead: Between | undefined,
    private readonly folder: string,
  ) {}

  static async open(): Promise<Clocks> {
    const library = find();
    const ahead = library === undefined ? undefined : measureAhead();
    return new Clocks(library, ahead, await mkdtemp(join(tmpdir(), 'tenure-nemesis-')));
  }

  get canFake(): boolean {
    return this.library !== undefined;
  }

  /** The clock of a slot. */
  of(slot: number): Clock {
    return this.canFake ? PATTERN[slot % PATTERN.length]! : TRUE;
  }

  /**
   * @param mayErrInRate false where timestamps identify terms, because they are coarse under a faked monotonic clock
   */
  async fake(slot: number, random: SeededRandom, mayErrInRate: boolean): Promise<Fake> {
    const clock = this.of(slot);
    if (clock.kind === 'true' || (clock.kind === 'rate' && !mayErrInRate)) return { env: {}, task: { by: 'hrtime' } };
    if (clock.kind === 'rate') {
      const env = { LD_PRELOAD: this.library!, FAKETIME: `+0 x${clock.rate}` };
      return { env, task: { by: 'uptime', aheadMs: this.ahead! } };
    }
    await this.step(slot, random);
    const env = {
      LD_PRELOAD: this.library!,
      DONT_FAKE_MONOTONIC: '1',
      FAKETIME_TIMESTAMP_FILE: this.#file(slot),
      FAKETIME_CACHE_DURATION: '1', // in seconds: how soon a step takes effect
    };
    return { env, task: { by: 'hrtime' } };
  }

  /** Steps a wall clock forward or back, by seconds or hours. @returns the new offset in seconds */
  async step(slot: number, random: SeededRandom): Promise<string> {
    const reach = random.pick([1, 3, 60, 7200]);
    const seconds = random.between(-reach, reach).toFixed(3);
    const offset = seconds.startsWith('-') ? seconds : `+${seconds}`;
    const file = this.#file(slot);
    // Written atomically, through a unique temporary file, because two steps can be concurrent.
    const next = `${file}.next-${randomUUID()}`;
    await writeFile(next, `${offset}\n`);
    await rename(next, file);
    return offset;
  }

  /** False if the host was suspended, which shifts its clocks against each other and makes timestamps incomparable. */
  get wereTrue(): boolean {
    if (this.ahead === undefined) return true;
    const now = measureAhead();
    return now.min <= this.ahead.max && now.max >= this.ahead.min;
  }

  close(): Promise<void> {
    return rm(this.folder, { recursive: true, force: true });
  }

  #file(slot: number): string {
    return join(this.folder, `${slot}`);
  }
}

/** A warning if libfaketime is not installed. */
export function missingFaketime(): string | undefined {
  if (find() !== undefined) return undefined;
  const without = 'clock faults: left out (libfaketime is not installed';
  if (process.platform !== 'linux') return `${without}; it is for Linux)`;
  return `${without}. Debian: apt-get install faketime; elsewhere name its library in LIBFAKETIME)`;
}

/** Removes the shared memory that libfaketime leaves behind when a process is killed. */
export function sweep(pid: number | undefined): void {
  if (pid === undefined) return;
  for (const stem of ['faketime_shm_', 'sem.faketime_sem_'])
    rmSync(join(SHARED_MEMORY, `${stem}${pid}`), { force: true });
}

function find(): string | undefined {
  if (process.platform !== 'linux') return undefined;
  return LIBRARIES.find((path) => path !== '' && existsSync(path));
}
