/**
 * Decides which task a worker tries next, and which lanes it queries. It sends no requests.
 *
 * Each waiting task has one preferred worker, so that workers do not race for it: the owner of its lane or, if there are
 * more workers than lanes, the one that its key hashes to among those that share the lane. A worker takes the most urgent
 * task that it knows of. Among equals it takes the oldest, but counts other workers' tasks as newer than they are, by a
 * margin that grows with their wait. It leaves them alone until they have waited for a poll.
 *
 * That margin is five polls, or up to half of the wait if that is more.
 *
 * To bound overtaking, a worker remembers the oldest task that it has left in each lane. When that task is next in
 * line, the worker queries the lane at every poll. When a lane's page is used up, the worker starts no much newer task
 * until the next page has arrived.
 */
import type { Clock } from '../../../base/clock.js';
import type { Random } from '../../../base/random.js';
import type { Assignment } from '../lanes/claimants.js';
import type { DoorbellState } from '../store/doorbell.js';
import type { Due, Priority } from '../store/due.js';
import { bucketOf, type IndexEntry, type WaitingTask } from '../store/task-record.js';

/** The longest interval between queries of a lane, in polls, for its own workers and for the others. */
const MAX_POLLS = { own: 30, other: 300 };
/** Each lane with waiting tasks is queried by about this many other workers in a poll, however large the pool. */
const HELPERS = 4;
const MIN_OTHER_LANES_PER_POLL = 8;
/** Besides those that it queries round robin, a worker queries this many of the lanes that have fallen furthest behind its own. */
const LAGGING_LANES_PER_POLL = 8;
/** Another worker's task counts as this many polls newer, unless it has waited long. */
const OVERTAKE_POLLS = 5;
/**
 * A long wait is rounded down to a power of this, and then divided by it, which leaves more than half. In a backlog that
 * has built up over hours, a few polls would cover only a few tasks, and all workers would race for those.
 */
const WAIT_STEP = Math.SQRT2;
/** The entries that a query asks for: at least, and where a worker that is out of work helps others. */
const PAGE = { min: 10, helping: 100 };

export interface QueuedTask extends WaitingTask {
  /** Whether this worker is the preferred one. */
  readonly isOwn: boolean;
  /** Since when it has been waiting, in epoch ms. */
  readonly since: number;
}

/** The fields that decide a task's place in the queue. */
type Standing = Pick<QueuedTask, 'due' | 'isOwn' | 'since'>;

/** Names the unit that is processed serially: a task, or a whole ordered group. */
export const titleOf = ({ due, group }: IndexEntry): string =>
  group === undefined ? `Task "${due.key}"` : `Group "${group}"`;

class LaneQueue {
  /** From the last query, in the order in which they are tried. */
  waiting: QueuedTask[] = [];
  /** The titles of its tasks that this worker is running. */
  readonly running = new Set<string>();
  /** The entries that are not worth trying for now, by title. */
  readonly skipped = new Map<string, { readonly due: Due; isOver(): boolean }>();
  /** The last query's tasks: since when each has been waiting, by sort key. */
  seen = new Map<string, number>();
  /** Whether some of them were other workers'. */
  hasOthers = false;
  /** The first of those that this worker has dropped untried. It may still be waiting. */
  dropped: Standing | undefined;
  /** If the index has more due tasks than the last query returned, the last one. The rest count as another worker's. */
  cut: { readonly last: Standing; readonly hadOwn: boolean } | undefined;
  mark: string | undefined;
  hasTasks = false;
  /** Whether to query it at the next poll. */
  isChanged = true;
  /** Times in monotonic ms. */
  queriedAt = Number.NEGATIVE_INFINITY;
  changedAt = Number.NEGATIVE_INFINITY;
  nextDueAt = Number.POSITIVE_INFINITY;

  /** Whether the tasks of the last query are used up, and there are more. */
  get needsRefill(): boolean {
    return (
      this.cut !== undefined && (this.cut.hadOwn ? !this.waiting.some(({ isOwn }) => isOwn) : this.waiting.length === 0)
    );
  }

  /** The first task that this worker has left to others, as far as it knows. */
  get firstOfOthers(): Standing | undefined {
    return this.waiting.find(({ isOwn }) => !isOwn) ?? this.dropped ?? this.cut?.last;
  }

  /** Forgets the tasks of other workers, who have probably taken them meanwhile. */
  dropOthers(): void {
    this.dropped = this.firstOfOthers;
    this.waiting = this.waiting.filter(({ isOwn }) => isOwn);
    if (!this.cut?.hadOwn) this.cut = undefined;
  }

  isWorthTrying(entry: IndexEntry): boolean {
    const title = titleOf(entry);
    return !this.running.has(title) && !entry.due.equals(this.skipped.get(title)?.due);
  }
}

export class TaskQueue {
  readonly #lanes: LaneQueue[];
  #assignment: Assignment = { shares: [], lanes: [], workers: 1 };
  /** Whether it had no task of its own when it last looked for one. */
  #isOutOfWork = true;
  /** In epoch ms. Waits are measured up to it, so that no rank changes during a poll. */
  #polledAt = Number.NEGATIVE_INFINITY;
  /** For each priority, the rank of the first own task that it has started since then. */
  readonly #ownAtPoll = new Map<Priority, number>();

  constructor(
    lanes: number,
    private readonly concurrency: number,
    private readonly effects: { readonly clock: Clock; readonly random: Random; readonly pollMs: number },
  ) {
    this.#lanes = Array.from({ length: lanes }, () => new LaneQueue());
  }

  /** Whether no lane had a due task when it was last queried. */
  get isEmpty(): boolean {
    return this.#lanes.every(({ hasTasks }) => !hasTasks);
  }

  /** Starts afresh, because lanes have moved or workers have come or gone. */
  assign(assignment: Assignment): void {
    this.#assignment = assignment;
    for (const lane of this.#lanes) Object.assign(lane, { waiting: [], cut: undefined, isChanged: true });
  }

  applyDoorbell({ mark }: DoorbellState): void {
    for (const [number, lane] of this.#lanes.entries()) {
      if (mark(number) !== lane.mark) this.touch(number);
      lane.mark = mark(number);
    }
  }

  /** Notes that a lane may have changed. It is queried at the next poll, and then at growing intervals, because the index lags. */
  touch(number: number): void {
    Object.assign(this.#lanes[number]!, { isChanged: true, changedAt: this.effects.clock.now().mono });
  }

  /** Adds a task that the index may not show yet, behind the own tasks of its priority. */
  offer(task: WaitingTask): void {
    const lane = this.#lanes[task.lane]!;
    const offered = { ...task, isOwn: true, since: this.effects.clock.now().wall };
    lane.waiting = this.#inOrder([...lane.waiting.filter(({ due }) => !due.equals(task.due)), offered]);
  }

  /**
   * Notes a new task for which no slot was free. An own lane is then queried as soon as its known tasks are used up, as if
   * its last page had been cut, instead of at the next poll.
   */
  noteUnlisted({ lane, due }: WaitingTask): void {
    if (this.#assignment.shares[lane] === undefined) return;
    this.#lanes[lane]!.cut ??= { last: { due, isOwn: false, since: this.effects.clock.now().wall }, hadOwn: true };
  }

  /** Begins a poll. Returns the lanes to query: those of its own that are due, and a bounded number of others. */
  lanesToPoll(): number[] {
    const { clock, random, pollMs } = this.effects;
    const { shares, lanes, workers } = this.#assignment;
    const { mono: now, wall } = clock.now();
    this.#polledAt = wall;
    this.#ownAtPoll.clear();
    const lagging = new Set(this.#laggingLanes());
    const due = lanes.filter((number) => lagging.has(number) || this.#isDue(number, now));
    // Other workers' lanes are queried round robin, and one that has changed moves ahead by some polls.
    const orderOf = ({ queriedAt, isChanged }: LaneQueue) => queriedAt - (isChanged ? OVERTAKE_POLLS * pollMs : 0);
    const others = due
      .filter((number) => shares[number] === undefined)
      .map((number) => ({ number, order: orderOf(this.#lanes[number]!), tie: random.unit() }))
      .sort((a, b) => a.order - b.order || a.tie - b.tie)
      .slice(0, Math.max(MIN_OTHER_LANES_PER_POLL, Math.ceil((HELPERS * this.#lanes.length) / workers)));
    const polled = new Set([
      ...due.filter((number) => shares[number] !== undefined),
      ...[...lagging].slice(0, LAGGING_LANES_PER_POLL),
      ...others.map(({ number }) => number),
    ]);
    // A lagging lane keeps its tasks until the response, or newer ones would start meanwhile.
    for (const [number, lane] of this.#lanes.entries())
      if (!(lagging.has(number) && polled.has(number))) lane.dropOthers();
    return [...polled];
  }

  /** The lanes that must be queried before their next tasks can start. */
  lanesToRefill(): number[] {
    return this.#assignment.lanes.filter((number) => this.#lanes[number]!.needsRefill);
  }

  /** How many entries to ask for, so that those that will be skipped hide no others. */
  pageSize(number: number): number {
    const { running, skipped } = this.#lanes[number]!;
    const count = this.#assignment.shares[number]?.count;
    if (count === undefined) return (this.#isOutOfWork ? PAGE.helping : PAGE.min) + running.size + skipped.size;
    // The workers that share a lane run as many tasks as this one, and some of them lag behind.
    return (2 * count - 1) * (Math.max(PAGE.min, this.concurrency) + running.size) + skipped.size;
  }

  /** Records a query. @param nextAt when the lane's next delayed task is due, in epoch ms */
  applyQuery(number: number, entries: readonly IndexEntry[], isCut: boolean, nextAt: number): void {
    const { clock, random, pollMs } = this.effects;
    const { mono, wall } = clock.now();
    const lane = this.#lanes[number]!;
    const share = this.#assignment.shares[number];
    for (const [title, skip] of lane.skipped) if (skip.isOver()) lane.skipped.delete(title);
    // A task that was just offered keeps its place, whatever the index shows.
    const offered = lane.waiting.filter(({ isOwn, since, due }) => isOwn && since > due.at && since > wall - pollMs);
    const sinceOf = (due: Due) => Math.min(due.at, lane.seen.get(due.sortKey) ?? wall); // the submitter's clock may be ahead
    const found = entries
      .filter((entry) => lane.isWorthTrying(entry) && !offered.some((task) => titleOf(task) === titleOf(entry)))
      .map(({ due, group }) => ({
        lane: number,
        due,
        group,
        isOwn:
          share !== undefined && (share.count === 1 || bucketOf(`#${group ?? due.key}`, share.count) === share.index),
        since: sinceOf(due),
      }));
    const own = found.filter(({ isOwn }) => isOwn);
    const others = found.filter(({ isOwn }) => !isOwn);
    // Among the tasks of one rank, helpers start at different places, away from the head, where the preferred worker is.
    others.reverse();
    if (others.length > 1) others.push(...others.splice(0, Math.floor((random.unit() * others.length) / 2)));
    lane.waiting = this.#inOrder([...own, ...offered, ...others]);
    const last = isCut ? entries.at(-1)!.due : undefined;
    lane.cut = last && { last: { due: last, isOwn: false, since: sinceOf(last) }, hadOwn: own.length > 0 };
    Object.assign(lane, {
      seen: new Map(found.map(({ due, since }) => [due.sortKey, since])),
      hasOthers: others.length > 0,
      dropped: undefined,
      hasTasks: entries.length > 0,
      isChanged: false,
      queriedAt: mono,
      nextDueAt: mono + nextAt - wall,
    });
  }

  /** Records a query that failed. It is repeated at the next poll, and holds back no other lane. */
  queryFailed(number: number): void {
    Object.assign(this.#lanes[number]!, { cut: undefined, isChanged: true });
  }

  /** Removes the task to try next. */
  next(): QueuedTask | undefined {
    const { clock, pollMs } = this.effects;
    const waitedSince = clock.now().wall - pollMs;
    const isTakeable = ({ isOwn, since }: QueuedTask) => isOwn || since <= waitedSince;
    let best: QueuedTask | undefined;
    let hasWork = false;
    let refill: Standing | undefined;
    for (const number of this.#assignment.lanes) {
      const lane = this.#lanes[number]!;
      // The index may show a task twice, at its old and its new position.
      while (lane.waiting.length > 0 && !lane.isWorthTrying(lane.waiting[0]!)) lane.waiting.shift();
      if (lane.needsRefill) refill = this.#firstOf(refill, lane.cut!.last);
      const takeable = lane.waiting.find(isTakeable);
      hasWork ||= takeable !== undefined;
      // A more urgent task goes before less urgent work, even if it has not waited yet.
      const head = takeable?.due.priority === lane.waiting[0]?.due.priority ? takeable : lane.waiting[0];
      best = this.#firstOf(best, head);
    }
    if (best?.isOwn === false) best = this.#ownInsteadOf(best) ?? best;
    if (refill === undefined) this.#isOutOfWork = !hasWork || !best!.isOwn;
    if (!hasWork || (refill !== undefined && this.#waitsFor(refill, best!))) return undefined;
    const { lane, due, isOwn, since } = best!;
    if (isOwn && !this.#ownAtPoll.has(due.priority)) this.#ownAtPoll.set(due.priority, since);
    const { waiting } = this.#lanes[lane]!;
    return waiting.splice(waiting.indexOf(best!), 1)[0];
  }

  /** Counts a task as running until {@link finish}. */
  start(task: WaitingTask): void {
    this.#lanes[task.lane]!.running.add(titleOf(task));
  }

  isRunning(task: WaitingTask): boolean {
    return this.#lanes[task.lane]!.running.has(titleOf(task));
  }

  /** Ends the processing of a task. Its entry is skipped until `isOver`. */
  finish(task: WaitingTask, isOver: () => boolean): void {
    const lane = this.#lanes[task.lane]!;
    lane.running.delete(titleOf(task));
    lane.skipped.set(titleOf(task), { due: task.due, isOver });
  }

  /** A task that has fallen behind only since the poll waits for the next, because its worker has probably moved on too. */
  #ownInsteadOf(other: QueuedTask): QueuedTask | undefined {
    const { priority } = other.due;
    if (this.#rankOf(other) <= (this.#ownAtPoll.get(priority) ?? Number.POSITIVE_INFINITY)) return undefined;
    const own = this.#firstOwn();
    return own?.due.priority === priority ? own : undefined;
  }

  #firstOwn(): QueuedTask | undefined {
    let first: QueuedTask | undefined;
    for (const lane of this.#lanes) {
      const own = lane.waiting.find((task) => task.isOwn && lane.isWorthTrying(task));
      first = this.#firstOf(first, own);
    }
    return first;
  }

  /** Whether a refill that continues after `last` may bring a task that goes first. */
  #waitsFor(last: Standing, task: QueuedTask): boolean {
    return task.isOwn ? this.#compare(last, task) < 0 : last.due.priority <= task.due.priority;
  }

  /** The lanes in which a task was left to others that would now go before this worker's own, furthest behind first. */
  #laggingLanes(): number[] {
    const { lanes } = this.#assignment;
    const now = this.effects.clock.now().wall;
    const own: Standing | undefined = this.#firstOwn();
    const isLagging = (first: Standing) => this.#rankOf(first) <= now && this.#firstOf(own, first) === first;
    return lanes
      .flatMap((number) => {
        const { firstOfOthers: first, queriedAt } = this.#lanes[number]!;
        return first !== undefined && isLagging(first) ? { number, first, queriedAt } : [];
      })
      .sort((a, b) => this.#compare(a.first, b.first) || a.queriedAt - b.queriedAt)
      .map(({ number }) => number);
  }

  /** Other workers' tasks of one poll or one step have the same rank, so that helpers need not all try the same one. */
  #rankOf({ isOwn, since }: Standing): number {
    if (isOwn) return since;
    const { pollMs } = this.effects;
    const steps = Math.floor(Math.log(Math.max(1, this.#polledAt - since)) / Math.log(WAIT_STEP));
    return Math.max((Math.floor(since / pollMs) + OVERTAKE_POLLS) * pollMs, this.#polledAt - WAIT_STEP ** (steps - 1));
  }

  #compare(a: Standing, b: Standing): number {
    return a.due.priority - b.due.priority || this.#rankOf(a) - this.#rankOf(b);
  }

  #firstOf<T extends Standing>(a: T | undefined, b: T | undefined): T | undefined {
    if (a === undefined || b === undefined) return a ?? b;
    return (this.#compare(a, b) || a.since - b.since) <= 0 ? a : b;
  }

  /** The sort is stable. */
  #inOrder(tasks: QueuedTask[]): QueuedTask[] {
    return tasks.sort((a, b) => this.#compare(a, b));
  }

  #isDue(number: number, now: number): boolean {
    const { pollMs } = this.effects;
    const { isChanged, nextDueAt, waiting, hasOthers, skipped, queriedAt, changedAt } = this.#lanes[number]!;
    if (isChanged || nextDueAt <= now) return true;
    if (!waiting[0]?.isOwn && [...skipped.values()].some((skip) => skip.isOver())) return true;
    const limit = MAX_POLLS[this.#assignment.shares[number] === undefined ? 'other' : 'own'];
    const maxPolls = hasOthers ? Math.min(limit, this.#isOutOfWork ? 1 : OVERTAKE_POLLS) : limit;
    // The interval doubles while nothing happens. Half a poll is allowed for timers.
    return now - queriedAt + pollMs / 2 >= Math.min(maxPolls * pollMs, queriedAt - changedAt);
  }
}
