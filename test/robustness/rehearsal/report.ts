/** Collects a rehearsal's problems, and prints a line of figures for each phase. */
import { monitorEventLoopDelay } from 'node:perf_hooks';
import { Latch } from '../../../lib/base/latch.js';

/** The machine counts as overloaded if the rehearsal's own threads stall, or the gateways wait for a CPU, for longer than this. */
const OVERLOAD = { stallMs: 100, queuedPercent: 20 };

const noPeaks = () => ({ memoryMiB: 0, stallMs: 0 });
const noSums = () => ({ log: 0, snapshots: 0, reads: 0, throttled: 0, slots: 0, cpuMs: 0, queuedMs: 0, periodsMs: 0 });
type Peaks = ReturnType<typeof noPeaks>;
type Sums = ReturnType<typeof noSums>;

class Figures {
  readonly beganMs = performance.now();
  readonly peaks = noPeaks();
  readonly sums = noSums();
  /** Of each request of the bystander. */
  readonly latenciesMs: number[] = [];
}

const HEADINGS = [
  'took',
  'bystander p99.9',
  'worst',
  'peak memory',
  'CPU',
  'slots',
  'log WU',
  'snapshot WU',
  'read RU',
  'throttled',
];
const WIDTHS = [6, 16, 9, 16, 5, 6, 8, 12, 9, 10];
const row = (title: string, cells: readonly string[]) =>
  title.padEnd(14) + cells.map((cell, n) => cell.padStart(WIDTHS[n]!)).join(' ');
const whole = (value: number) => Math.round(value).toLocaleString('en-US');

export class Report {
  readonly problems: string[] = [];
  /** Set at the first problem. */
  readonly failed = new Latch();
  readonly #total = new Figures();
  readonly #kinds = new Set<string>();
  readonly #delay = monitorEventLoopDelay();
  #phase = new Figures();
  #title = '';

  constructor(private readonly task: { readonly memoryMiB: number; readonly cpus: number }) {
    this.#delay.enable();
    console.log(row('phase', HEADINGS));
  }

  get totals(): Readonly<Sums> {
    return this.#total.sums;
  }

  /** Problems of a phase that differ only in their numbers count once. */
  problem(what: string): void {
    const kind = `${this.#title} ${what.replace(/\d+/g, '')}`;
    if (this.#kinds.has(kind)) return;
    this.#kinds.add(kind);
    this.problems.push(`${this.#title}, at ${whole((performance.now() - this.#total.beganMs) / 1_000)} s: ${what}`);
    console.log(`  ! ${this.problems.at(-1)!.split('\n')[0]}`);
    this.failed.set();
  }

  peak(name: keyof Peaks, value: number): void {
    for (const { peaks } of [this.#phase, this.#total]) peaks[name] = Math.max(peaks[name], value);
  }

  latency(ms: number): void {
    for (const { latenciesMs } of [this.#phase, this.#total]) latenciesMs.push(ms);
  }

  add(name: keyof Sums, amount: number): void {
    for (const { sums } of [this.#phase, this.#total]) sums[name] += amount;
  }

  begin(title: string): void {
    this.#endPhase();
    [this.#title, this.#phase] = [title, new Figures()];
  }

  close(): void {
    this.#endPhase();
    this.#print('all', this.#total);
  }

  #endPhase(): void {
    this.peak('stallMs', this.#delay.max / 1e6);
    this.#delay.reset();
    if (this.#title !== '') this.#print(this.#title, this.#phase);
  }

  #print(title: string, { beganMs, peaks, sums, latenciesMs }: Figures): void {
    const sorted = latenciesMs.toSorted((a, b) => a - b);
    // By nearest rank, so the p99.9 of fewer than 1,000 requests is the worst one.
    const latencyAt = (share: number) => `${whole(sorted[Math.ceil(share * sorted.length) - 1] ?? 0)} ms`;
    const cells = [
      `${whole((performance.now() - beganMs) / 1_000)} s`,
      latencyAt(0.999),
      latencyAt(1),
      `${whole(peaks.memoryMiB)} MiB, ${whole((100 * peaks.memoryMiB) / this.task.memoryMiB)} %`,
      `${whole((100 * sums.cpuMs) / Math.max(1, sums.periodsMs * this.task.cpus))} %`,
      ...[sums.slots, sums.log, sums.snapshots, sums.reads, sums.throttled].map(whole),
    ];
    const queuedPercent = (100 * sums.queuedMs) / Math.max(1, sums.periodsMs);
    const isOverloaded = peaks.stallMs > OVERLOAD.stallMs || queuedPercent > OVERLOAD.queuedPercent;
    const overload = `  machine overloaded: stalls of ${whole(peaks.stallMs)} ms, no free CPU for ${whole(queuedPercent)} % of the time`;
    console.log(row(title, cells) + (isOverloaded ? overload : ''));
  }
}
