/**
 * Compares a job's list of unfinished firings with what its handler did.
 *
 * - F1: each past firing has succeeded, is running, was dismissed or suspended, or is listed.
 * - F2: a firing does not start after its success, and is not named as unfinished then. `unknown` names nothing.
 * - F3: the same after its dismissal, and for a firing of a suspension. Only a real firing is named.
 * - F4: a firing starts at most `maxTries` times, and once more for each rerun.
 * - F5: firings start in order. Catch-up skips none within its window, and starts none outside it.
 * - F6: the stored list stays within its bound.
 * - F7: no firing starts before its time by its host's clock.
 *
 * A success counts for F2 once the table has stored it. A host that dies just before that leaves a failed try.
 */
import type { Item } from '../../../../lib/dynamo/item.js';
import type { FiringRange, JobRun, JobStatus, UnfinishedFirings } from '../../../../lib/index.js';
import { MINUTE, SECOND } from './job-hosts.js';

const CRON_GAP_MS = 2 * MINUTE;
export const SCHEDULES = [
  { gapMs: MINUTE, options: { periodMs: MINUTE } },
  { gapMs: 45 * SECOND, options: { periodMs: 45 * SECOND } },
  { gapMs: CRON_GAP_MS, options: { cron: '*/2 * * * *' } },
] as const;
export const DAMAGED_LIST = '{"until":';
const MAX_LIST_BYTES = 1_000;
/** The longest time from a host's decision to the start of its handler, which is one lease, with clock skew. */
const SLACK_MS = 30 * SECOND;
/** A firing may still be waiting for a host for this long when a suspension starts. */
const OVERDUE_MS = 2 * MINUTE;

const iso = (time: number): string => new Date(time).toISOString();
const contains = ({ from, until }: FiringRange, time: number): boolean => from <= time && time <= until;

/** A range of an earlier schedule can span firings of a later one, if a clock that was ahead has run it. */
function lists(range: UnfinishedFirings, firing: number): boolean {
  const { from, until, why, schedule } = range;
  if (why === 'unknown' || from === until) return contains(range, firing);
  return contains(range, firing) && firing % (schedule!.periodMs ?? CRON_GAP_MS) === 0;
}

/** The start of the handler on one host. */
export interface Start {
  readonly firing: number;
  /** The host's own time. */
  readonly wall: number;
  /** The host's option. */
  readonly catchUpMs: number | undefined;
}

export class FiringsChecker {
  readonly violations: string[] = [];
  /** Each applies to the firings after `since`, up to the next one's. */
  readonly #schedules: { readonly gapMs: number; readonly since: number; readonly deployedAt: number }[] = [];
  readonly #starts = new Map<number, number>();
  readonly #reruns = new Map<number, number>();
  /** The firings that have used a try. A host may die between storing that and calling the handler. */
  readonly #tried = new Set<number>();
  readonly #succeeded = new Set<number>();
  /** When each success was stored. */
  readonly #storedAt = new Map<number, number>();
  readonly #dismissed = new Set<number>();
  readonly #suspensions: FiringRange[] = [];
  /** The firings that a clock which was ahead has started. */
  readonly #ranEarly = new Set<number>();
  readonly #plainRuns = new Set<number>();
  /** The latest firing that has started without a rerun. */
  #latest = 0;
  /** Catch-up owes no firing up to this time. */
  #owedAfter = 0;
  #isListDamaged = false;
  #listedIn: string | undefined;

  constructor(
    private readonly maxTries: number,
    private readonly now: () => number,
  ) {}

  scheduled(gapMs: number, since: number): void {
    // A schedule that is back within two minutes continues. Its firings behind a run of the other are only listed.
    const isBack = this.#schedules.some((earlier) => earlier.gapMs === gapMs && earlier.since === since);
    if (isBack) this.#owedAfter = Math.max(this.#owedAfter, ...this.#tried);
    this.#schedules.push({ gapMs, since, deployedAt: this.now() });
    // The new firings in a span that has run ahead are `unknown`.
    this.#owedAfter = Math.max(this.#owedAfter, ...this.#ranEarly);
  }

  suspended(range: FiringRange): void {
    this.#suspensions.push(range);
  }

  /** For an event after which earlier firings are not caught up, such as the end of a pause. */
  endCatchUp(): void {
    this.#owedAfter = Math.max(this.#owedAfter, this.now() + SLACK_MS);
  }

  /** After `unblockJob()`, firings start that are earlier than those of the wrong clock. */
  unblocked(): void {
    this.#latest = 0;
    this.endCatchUp();
  }

  requestedRerun(firing: number): void {
    this.#reruns.set(firing, (this.#reruns.get(firing) ?? 0) + 1);
  }

  dismissed(range: FiringRange): void {
    for (const firing of this.#firingsUpTo(range.until)) if (contains(range, firing)) this.#dismissed.add(firing);
  }

  /** @param wall the writer's own time */
  written(item: Item, wall: number): void {
    // The firings up to the replacement of a damaged or a restored list are `unknown`.
    if (this.#isListDamaged || item.listedIn?.S !== this.#listedIn) this.endCatchUp();
    // A host whose clock is ahead replaces a damaged list up to its own time.
    if (this.#isListDamaged && item.unfinished?.S !== DAMAGED_LIST) this.#owedAfter = Math.max(this.#owedAfter, wall);
    this.#listedIn = item.listedIn?.S;
    this.#isListDamaged = item.unfinished?.S === DAMAGED_LIST;
    const bytes = Buffer.byteLength(item.unfinished?.S ?? '');
    if (bytes > MAX_LIST_BYTES) this.violations.push(`F6: the list has ${bytes} bytes`);
    if (item.requestedAt !== undefined) this.#plainRuns.add(Number(item.requestedAt.N));
    for (const { periodAt, outcome } of JSON.parse(item.history?.S ?? '[]') as JobRun[]) {
      if (outcome !== 'missed') this.#tried.add(periodAt);
      if (outcome === 'done' && !this.#storedAt.has(periodAt)) this.#storedAt.set(periodAt, this.now());
    }
  }

  started(start: Start): void {
    const { firing } = start;
    if (this.#plainRuns.has(firing)) return;
    const starts = (this.#starts.get(firing) ?? 0) + 1;
    this.#starts.set(firing, starts);
    if (firing > this.now()) this.#ranEarly.add(firing);
    if (firing > start.wall) this.#violate('F7', firing, 'started before its time');
    if (this.#storedAt.has(firing)) this.#violate('F2', firing, 'started after its success');
    if (this.#dismissed.has(firing)) this.#violate('F3', firing, 'started after its dismissal');
    if (this.#isSuspended(firing)) this.#violate('F3', firing, 'started, although it was suspended');
    if (starts > this.maxTries + (this.#reruns.get(firing) ?? 0))
      this.#violate('F4', firing, `started ${starts} times`);
    if (!this.#reruns.has(firing)) this.#checkOrder(start);
  }

  succeeded(firing: number): void {
    this.#succeeded.add(firing);
  }

  /** @param askedAt when the read of the status started */
  check({ unfinished = [], runs }: JobStatus, askedAt: number): void {
    const named = unfinished.filter(({ why }) => why !== 'unknown');
    const past = this.#firingsUpTo(askedAt);
    for (const firing of past) {
      const isRunning = runs.some(({ outcome, periodAt }) => outcome === 'running' && periodAt === firing);
      const isPending = isRunning || firing === past.at(-1);
      const isListed = unfinished.some((range) => lists(range, firing));
      if (!isPending && !isListed && !this.#isSettled(firing)) this.#violate('F1', firing, 'is forgotten');
      if (!named.some((range) => lists(range, firing))) continue;
      if (this.#storedAt.get(firing)! < askedAt) this.#violate('F2', firing, 'has succeeded, and is named');
      if (this.#dismissed.has(firing)) this.#violate('F3', firing, 'was dismissed, and is named');
      if (this.#isSuspended(firing)) this.#violate('F3', firing, 'was suspended, and is named');
    }
    // A schedule that is back keeps its old `since`, although the one between has had firings after that.
    const firings = this.#firingsUpTo(this.now(), 'deployedAt');
    for (const end of named.flatMap(({ from, until }) => [from, until])) {
      if (!firings.includes(end) && !this.#tried.has(end)) this.#violate('F3', end, 'is no firing, and is named');
    }
  }

  #checkOrder({ firing, wall, catchUpMs }: Start): void {
    if (firing < this.#latest) this.#violate('F5', firing, `started after ${iso(this.#latest)}`);
    this.#latest = firing;
    const isBehind = firing + this.#schedules.at(-1)!.gapMs <= wall - SLACK_MS;
    if (isBehind && firing < wall - (catchUpMs ?? 0) - SLACK_MS) this.#violate('F5', firing, 'started too late');
    if (catchUpMs === undefined) this.endCatchUp();
    const after = Math.max(this.#owedAfter, wall - (catchUpMs ?? 0));
    const isOwed = (one: number): boolean => one > after && !this.#tried.has(one) && !this.#isSettled(one);
    const skipped = this.#firingsUpTo(firing - 1).find(isOwed);
    if (skipped !== undefined) this.#violate('F5', skipped, `was not caught up before ${iso(firing)}`);
  }

  #isSettled(firing: number): boolean {
    const mayBeSuspended = this.#suspensions.some(({ from, until }) =>
      contains({ from: from - OVERDUE_MS - SLACK_MS, until: until + SLACK_MS }, firing),
    );
    return this.#succeeded.has(firing) || this.#dismissed.has(firing) || mayBeSuspended;
  }

  /** A host whose clock was ahead may have run it before. */
  #isSuspended(firing: number): boolean {
    const isWithin = ({ from, until }: FiringRange): boolean => from + SLACK_MS < firing && firing < until - SLACK_MS;
    return this.#suspensions.some(isWithin) && !this.#ranEarly.has(firing);
  }

  /** @param end the member of the next schedule at which a schedule ends */
  #firingsUpTo(time: number, end: 'since' | 'deployedAt' = 'since'): number[] {
    return this.#schedules.flatMap(({ gapMs, since }, index) => {
      const last = Math.min(time, this.#schedules[index + 1]?.[end] ?? time);
      const first = Math.floor(since / gapMs) + 1;
      return Array.from({ length: Math.floor(last / gapMs) - first + 1 }, (_, count) => (first + count) * gapMs);
    });
  }

  #violate(rule: string, firing: number, what: string): void {
    this.violations.push(`${rule}: at ${iso(this.now())}, ${iso(firing)} ${what}`);
  }
}
