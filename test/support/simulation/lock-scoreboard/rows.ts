/** Turns each row of a scoreboard into a test. `TENURE_SCORES=1` prints the figures. */
import { expect, test } from 'vitest';
import { Board } from './board.js';
import type { Load } from './loads.js';

const SEED = Number(process.env.SIMULATION_SEED ?? 1);

interface Bounds {
  /** The longest wait. One that fails or has not ended counts with its length. */
  readonly waitMs: number;
  /** The same for long polls, if it differs. In a line that outlasts a request, chance decides which of them is next. */
  readonly longPollMs?: number;
  /** The largest share of waits that end without the lock. Default 0. */
  readonly failed?: number;
  /** The fewest acquisitions a second, of all callers. */
  readonly perSecond: number;
  /** The most writes for each acquisition, on average. */
  readonly writes: number;
}

type Row = readonly [name: string, seconds: number, loads: readonly Load[], bounds: Bounds];

/** Each kind's median and longest wait. */
function waitsByKind({ waits, world }: Board): { kind: string; count: number; medianMs: number; maxMs: number }[] {
  return [...new Set(waits.map(({ kind }) => kind))].sort().map((kind) => {
    const lengths = waits
      .filter((wait) => wait.kind === kind)
      .map(({ fromMs, toMs = world.now }) => Math.round(toMs - fromMs))
      .sort((a, b) => a - b);
    return { kind, count: lengths.length, medianMs: lengths[Math.floor(lengths.length / 2)]!, maxMs: lengths.at(-1)! };
  });
}

const ratio = (a: number, b: number): number => Number((a / b).toPrecision(3));

export function scoreboard(rows: readonly Row[]): void {
  test.each(rows)('%s', async (name, seconds, loads, bounds) => {
    const board = new Board(SEED);
    for (const load of loads) board.spawn(() => load(board));
    await board.run(seconds * 1_000).catch((cause) => {
      throw new Error(`SIMULATION_SEED=${SEED} fails at ${Math.round(board.world.now)} ms: ${cause}`, { cause });
    });
    const { waits, counts } = board;
    const score = {
      waits: waitsByKind(board),
      failed: ratio(waits.filter(({ hasFailed }) => hasFailed).length, waits.length),
      perSecond: ratio(counts.acquisitions, seconds),
      reads: ratio(counts.reads, counts.acquisitions),
      writes: ratio(counts.writes, counts.acquisitions),
    };
    if (process.env.TENURE_SCORES) process.stdout.write(`${JSON.stringify({ name, ...score })}\n`);
    const message = `SIMULATION_SEED=${SEED} scores ${JSON.stringify(score)}`;
    expect(waits.length, message).toBeGreaterThan(0);
    const { waitMs, longPollMs = waitMs } = bounds;
    for (const { kind, maxMs } of score.waits) {
      expect(maxMs, message).toBeLessThanOrEqual(kind === 'long polls' ? longPollMs : waitMs);
    }
    expect(score.failed, message).toBeLessThanOrEqual(bounds.failed ?? 0);
    expect(score.perSecond, message).toBeGreaterThanOrEqual(bounds.perSecond);
    expect(score.writes, message).toBeLessThanOrEqual(bounds.writes);
  });
}
