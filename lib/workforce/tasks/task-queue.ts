/**
 * One worker's view of the tasks that are waiting in all lanes: when to query each lane, and which task to try next. It
 * sends no requests.
 *
 * A worker prefers its own lanes, so that workers seldom race for a task. It takes a task of another lane if that lane's
 * owner has left tasks waiting for a poll, or if it is more urgent than the task that the worker would start otherwise.
 */
import type { Random } from '../../base/random.js';
import type { DoorbellState } from './doorbell.js';
import { type IndexEntry, readDue } from './store.js';

/** The longest interval between queries of a lane, in polls, for its owner and for other workers. */
const MAX_POLLS = {
  /** It has no due task. */
  quiet: { own: 30, other: 300 },
  /** It has running tasks, which may be released or rescheduled, or its submitters do not ring the doorbell. */
  watched: { own: 1, other: 3 },
};
/** Each active lane is queried by about this many workers besides its owner, however large the pool. */
const HELPERS = 4;
const MIN_OTHER_LANES_PER_POLL = 8;
const HEAD_START_POLLS = { changed: 4, waiting: 30 };
/** By how many polls another worker's task must be older to go before this worker's own. */
const OVERTAKE_POLLS = 5;
/** A task that is running elsewhere is read again after this many polls. */
const POLLS_WHILE_ELSEWHERE = 30;

/** A due task, or the first task of an ordered group. */
export interface WaitingTask extends IndexEntry {
  readonly lane: number;
  /** Whether no other worker is likely to have claimed it. */
  readonly isLikelyFree?: boolean | undefined;
}

/** Names the unit that is processed serially: a task, or a whole ordered group. */
export const titleOf = ({ due, group }: IndexEntry): string =>
  group === undefined ? `Task "${readDue(due).key}"` : `Group "${group}"`;

/** A waiting task, and its place in the order: by priority, then by age. */
interface QueuedTask extends Omit<WaitingTask, 'lane'> {
  readonly rank: string;
}

/** An entry of the index that is not worth trying. */
interface Skipped {
  readonly due: string;
  /** In monotonic ms. */
  readonly until: number;
  /** The worker that is running it. The entry is tried again if that worker is gone. */
  readonly worker: string | undefined;
}

class LaneQueue {
  /** From the last query, in order. */
  waiting: QueuedTask[] = [];
  /** The titles of its tasks that this worker is running. */
  readonly running = new Set<string>();
  readonly skipped = new Map<string, Skipped>();
  /** Whether two queries in a row have shown the same task waiting. */
  isNeglected = false;
  /** The priority at which the last query was cut off; undefined if it returned all due tasks. */
  cutAt: number | undefined;
  mark: string | undefined;
  hasTasks = false;
  /** Whether to query it as soon as possible. */
  isChanged = true;
  /** Times in monotonic ms. */
  queriedAt = Number.NEGATIVE_INFINITY;
  activeAt = Number.NEGATIVE_INFINITY;
  nextDueAt = Number.POSITIVE_INFINITY;

  /** Whether all tasks of the last query have been tried, and there are more. */
  get needsRefill(): boolean {
    return this.cutAt !== undefined && this.waiting.length === 0;
  }
}

/** The worker's current rights, from the plan. */
export interface LaneAccess {
  /** Whether it owns the lane, or the owner takes no tasks. */
  isOwn(lane: number): boolean;
  mayClaim(lane: number): boolean;
  isListed(worker: string): boolean;
  /** The number of workers in the pool. */
  readonly workers: number;
}

export class TaskQueue {
  readonly #lanes: LaneQueue[];
  #hasSilentSubmitters = false;
  #offers = 0;

  constructor(
    lanes: number,
    private readonly pollMs: number,
    private readonly chance: Random,
  ) {
    this.#lanes = Array.from({ length: lanes }, () => new LaneQueue());
  }

  /** Whether no lane had a due task when it was last queried. */
  get isEmpty(): boolean {
    return this.#lanes.every(({ hasTasks }) => !hasTasks);
  }

  /** Whether any task is waiting for a slot. */
  get hasWaiting(): boolean {
    return this.#lanes.some(({ waiting }) => waiting.length > 0);
  }

  heard(doorbell: DoorbellState, now: number): void {
    this.#hasSilentSubmitters = doorbell.hasSilentSubmitters;
    for (const [number, lane] of this.#lanes.entries()) {
      const mark = doorbell.mark(number);
      if (mark !== lane.mark) this.touch(number, now);
      lane.mark = mark;
    }
  }

  /** Notes that a lane may have changed. It is queried now, and then at growing intervals, because the index lags. */
  touch(number: number, now: number): void {
    const lane = this.#lanes[number]!;
    lane.isChanged = true;
    lane.activeAt = now;
  }

  /** Tries again the tasks of workers that are no longer listed. */
  planChanged(access: LaneAccess, now: number): void {
    for (const [number, { skipped }] of this.#lanes.entries()) {
      for (const [title, { worker }] of skipped) {
        if (worker === undefined || access.isListed(worker)) continue;
        skipped.delete(title);
        this.touch(number, now);
      }
    }
  }

  /**
   * Adds a task that the index may not show yet.
   * @param goesLast puts it behind the other tasks of its priority, for a group that has just had its turn
   */
  offer({ lane: number, due, group }: WaitingTask, goesLast = false): void {
    const { waiting } = this.#lanes[number]!;
    if (waiting.some((task) => task.due === due)) return;
    this.#offers += 1;
    const rank = goesLast ? `${due[0]}~${String(this.#offers).padStart(16, '0')}` : due;
    const position = waiting.findIndex((task) => task.rank > rank);
    waiting.splice(position < 0 ? waiting.length : position, 0, { due, group, rank, isLikelyFree: true });
  }

  /** The lanes to query at this poll: those of its own that are due, and a bounded number of others. */
  lanesToPoll(access: LaneAccess, now: number): number[] {
    const due = [...this.#lanes.keys()].filter((n) => access.mayClaim(n) && this.#isDue(n, access.isOwn(n), now));
    const limit = Math.max(MIN_OTHER_LANES_PER_POLL, Math.ceil((HELPERS * this.#lanes.length) / access.workers));
    const others = due
      .filter((number) => !access.isOwn(number))
      .map((number) => ({ number, at: this.#turnOf(this.#lanes[number]!), tie: this.chance.unit() }))
      .sort((a, b) => a.at - b.at || a.tie - b.tie);
    return [...due.filter(access.isOwn), ...others.slice(0, limit).map(({ number }) => number)];
  }

  /** The lanes that must be queried before their next tasks can start. */
  lanesToRefill(access: LaneAccess): number[] {
    return [...this.#lanes.keys()].filter((number) => this.#lanes[number]!.needsRefill && access.mayClaim(number));
  }

  /** How many entries to ask for, so that those that will be skipped hide no others. */
  pageSize(number: number, wanted: number): number {
    const { running, skipped } = this.#lanes[number]!;
    return wanted + running.size + skipped.size;
  }

  /** Records a query. @param nextDueAt when the lane's next delayed task is due, in monotonic ms */
  see(
    number: number,
    found: { due: readonly IndexEntry[]; isCut: boolean; nextDueAt: number },
    access: LaneAccess,
    now: number,
  ): void {
    const lane = this.#lanes[number]!;
    const shown = new Set(found.due.map(titleOf));
    for (const [title, { until, worker }] of lane.skipped) {
      const isOver = until <= now || (worker !== undefined && !(access.isListed(worker) && shown.has(title)));
      if (isOver) lane.skipped.delete(title);
    }
    const before = new Set(lane.waiting.map(({ due }) => due));
    const waiting = found.due.filter((entry) => this.#isWorthTrying(lane, entry));
    if (!lane.needsRefill) lane.isNeglected = waiting.some(({ due }) => before.has(due));
    lane.waiting = waiting.map((entry) => ({ ...entry, rank: entry.due }));
    lane.cutAt = found.isCut ? readDue(found.due.at(-1)!.due).priority : undefined;
    lane.hasTasks = found.due.length > 0;
    lane.nextDueAt = found.nextDueAt;
    lane.isChanged = false;
    lane.queriedAt = now;
    if (lane.hasTasks) lane.activeAt = now;
  }

  /** Records a query that failed. It is repeated at the next poll, and holds back no other lane. */
  failed(number: number): void {
    Object.assign(this.#lanes[number]!, { cutAt: undefined, isChanged: true });
  }

  /** Removes the task to try next, and counts it as running until {@link finished}. */
  next(access: LaneAccess): WaitingTask | undefined {
    let [own, neglected, foreign]: (number | undefined)[] = [];
    let lastPriority = 3;
    const rankOf = (number: number) => this.#lanes[number]!.waiting[0]!.rank;
    const earlier = (one: number | undefined, other: number) =>
      one !== undefined && rankOf(one) < rankOf(other) ? one : other;
    for (const [number, lane] of this.#lanes.entries()) {
      if ((lane.waiting.length === 0 && lane.cutAt === undefined) || !access.mayClaim(number)) continue;
      // The index may show a task twice, at its old and its new position.
      while (lane.waiting.length > 0 && !this.#isWorthTrying(lane, lane.waiting[0]!)) lane.waiting.shift();
      // It may have more tasks of that priority, so less urgent ones wait for its next query.
      if (lane.needsRefill) lastPriority = Math.min(lastPriority, lane.cutAt!);
      const head = lane.waiting[0];
      if (head === undefined) continue;
      if (head.isLikelyFree || access.isOwn(number)) own = earlier(own, number);
      else if (lane.isNeglected) neglected = earlier(neglected, number);
      else foreign = earlier(foreign, number);
    }
    const first = neglected !== undefined && (own === undefined || this.#overtakes(neglected, own)) ? neglected : own;
    if (first === undefined) return undefined;
    const priorityOf = (number: number) => Number(rankOf(number)[0]);
    const number = foreign !== undefined && priorityOf(foreign) < priorityOf(first) ? foreign : first;
    if (priorityOf(number) > lastPriority) return undefined;
    const lane = this.#lanes[number]!;
    const { due, group, isLikelyFree = access.isOwn(number) } = lane.waiting.shift()!;
    lane.running.add(titleOf({ due, group }));
    return { lane: number, due, group, isLikelyFree };
  }

  /** Ends the processing of a task. Its entry is skipped for some polls, or while it is running on `worker`. */
  finished(task: WaitingTask, now: number, skip: { readonly polls: number } | { readonly worker: string }): void {
    const lane = this.#lanes[task.lane]!;
    const title = titleOf(task);
    const { polls = POLLS_WHILE_ELSEWHERE, worker } = skip as { polls?: number; worker?: string };
    lane.running.delete(title);
    if (polls > 0) lane.skipped.set(title, { due: task.due, until: now + polls * this.pollMs, worker });
    lane.hasTasks = true;
    lane.activeAt = now;
  }

  /**
   * Whether another worker's waiting task goes before this worker's own. Of equal priority, it must be much older:
   * otherwise all workers would race for the oldest task of a backlog.
   */
  #overtakes(other: number, own: number): boolean {
    const [theirs, ours] = [this.#lanes[other]!.waiting[0]!, this.#lanes[own]!.waiting[0]!];
    if (theirs.rank[0] !== ours.rank[0] || ours.rank !== ours.due) return theirs.rank < ours.rank;
    return readDue(ours.due).at - readDue(theirs.due).at > OVERTAKE_POLLS * this.pollMs;
  }

  /** Other workers' lanes are queried in turn. One that has changed, or has shown a task once, moves ahead by some polls. */
  #turnOf({ queriedAt, isChanged, waiting, isNeglected }: LaneQueue): number {
    const polls =
      waiting.length > 0 && !isNeglected ? HEAD_START_POLLS.waiting : isChanged ? HEAD_START_POLLS.changed : 0;
    return queriedAt - polls * this.pollMs;
  }

  #isWorthTrying({ running, skipped }: LaneQueue, entry: IndexEntry): boolean {
    const title = titleOf(entry);
    return !running.has(title) && skipped.get(title)?.due !== entry.due;
  }

  #isDue(number: number, isOwn: boolean, now: number): boolean {
    const lane = this.#lanes[number]!;
    if (lane.isChanged || lane.waiting.length > 0 || lane.nextDueAt <= now) return true;
    const limits = lane.hasTasks || this.#hasSilentSubmitters ? MAX_POLLS.watched : MAX_POLLS.quiet;
    const maxMs = (isOwn ? limits.own : limits.other) * this.pollMs;
    // The interval doubles while nothing happens. Half a poll is allowed for timers.
    return now - lane.queriedAt + this.pollMs / 2 >= Math.min(maxMs, lane.queriedAt - lane.activeAt);
  }
}
