/**
 * The story of a cluster at work: members join and elect a leader, which deals them a thousand tasks. Workers and leaders are killed
 * and paused meanwhile, and others join. Each step waits for what it describes; one that does not happen fails the tour.
 */
import { realClock, sleep } from '../../base/clock.js';
import { exactMs } from '../../base/durations.js';
import { isTenureError } from '../../base/errors.js';
import type { Workforce } from '../../workforce/index.js';
import { PATIENCE_MS } from '../process-group.js';
import { count } from '../terminal/layout.js';
import type { MemberGroup } from './member-group.js';
import type { MemberProcess } from './member-process.js';

const MEMBERS = 4;
const LATECOMERS = 2;
/** The tasks are submitted in so many parts, so that there is work to be lost whenever a process is. */
const PARTS = 5;
/** A member that begins no task for so long has none to do. */
const LONGEST_IDLE_MS = 3_000;

export interface ClusterTourOptions {
  readonly group: MemberGroup;
  readonly pool: Workforce;
  readonly tasks: number;
  /** Shows a line with its time. */
  readonly say: (line: string) => void;
  /** Shows the title of a step. */
  readonly title: (line: string) => void;
}

export class ClusterTour {
  /** How each task has ended, by its key. */
  readonly results = new Map<string, string>();
  /** Of the tasks that were submitted. */
  readonly #keys: string[] = [];
  readonly #submitting: Promise<void>[] = [];
  /** Why tasks could not be submitted, or their results not be read. */
  #fault: unknown;
  readonly #patienceMs: number;

  constructor(private readonly options: ClusterTourOptions) {
    this.#patienceMs = 3 * PATIENCE_MS + 10 * options.group.options.timings.leaseMs;
  }

  /** @throws Error that says in a sentence what went wrong */
  async run(): Promise<void> {
    await this.#join();
    await this.#deal();
    await this.#killWorker();
    const paused = await this.#pauseLeader();
    await this.#joinLate();
    await this.#comeBack(paused);
    await this.#killLeader();
    await this.#finish();
  }

  async #join(): Promise<void> {
    const { group, title, say } = this.options;
    title(`1. ${MEMBERS} processes join a cluster, and elect a leader`);
    const members = Array.from({ length: MEMBERS }, () => group.add());
    say(`started ${members.map(({ id, process }) => `${id} (process ${process.pid})`).join(', ')}`);
    await this.#when('all to be members', () => members.every(({ isAtWork }) => isAtWork));
    const leader = await this.#leader();
    say(`all are members, and ${leader.id} leads: it deals the work to all`);
  }

  async #deal(): Promise<void> {
    const { group, title, say, tasks } = this.options;
    title(`2. ${count(tasks)} tasks: each books a payment`);
    this.#submit();
    await this.#dealt(group.atWork);
    say(`${(await this.#leader()).id} has divided the work into lanes: ${this.#shares()}`);
    await this.#when('the first results', () => group.done.size > 0);
  }

  async #killWorker(): Promise<void> {
    const { group, title, say } = this.options;
    title('3. SIGKILL: a worker is gone without a word');
    this.#submit();
    const leader = await this.#leader();
    const victim = await this.#when('a worker', () => group.atWork.find((member) => member !== leader));
    await this.#begins(victim);
    await this.#kill(victim);
    await this.#dealt();
    say(`the others go on, and have its lanes now: ${this.#shares()}`);
  }

  async #pauseLeader(): Promise<MemberProcess> {
    const { group, title, say } = this.options;
    title('4. SIGSTOP: the leader stands still, in the middle of its work');
    this.#submit();
    const victim = await this.#leader();
    const { term } = group;
    await this.#begins(victim);
    await group.pause(victim);
    say(`${victim.id}, leader of term ${term}, is paused`);
    await this.#failover(victim, term);
    return victim;
  }

  async #joinLate(): Promise<void> {
    const { group, title, say } = this.options;
    title(`5. ${LATECOMERS} more processes join, and get their share`);
    const newcomers = Array.from({ length: LATECOMERS }, () => group.add());
    await this.#dealt(newcomers);
    say(`${newcomers.map(({ id }) => id).join(' and ')} are members: ${this.#shares()}`);
  }

  async #comeBack(old: MemberProcess): Promise<void> {
    const { group, title, say } = this.options;
    title(`6. SIGCONT: ${old.id} wakes up, and does not know that it leads no more`);
    this.#submit();
    const { joins, running, refused } = old;
    const late = [...running];
    group.resume(old);
    await this.#when(`the end of what ${old.id} was at`, () => late.every((key) => !running.has(key)));
    const lost = old.refused - refused;
    if (lost > 0)
      say(`it sends what it was at, and the table refuses ${lost === 1 ? 'that payment' : `${lost} payments`}`);
    await this.#when(`${old.id} to join again`, () => old.joins > joins);
    await this.#dealt([old]);
    const leader = await this.#leader();
    const role = leader === old ? 'leads again' : `works under ${leader.id}`;
    say(`${old.id} is a member again, and ${role}: ${this.#shares()}`);
  }

  async #killLeader(): Promise<void> {
    const { group, title } = this.options;
    title('7. SIGKILL: the leader is gone');
    this.#submit();
    const victim = await this.#leader();
    const { term } = group;
    await this.#begins(victim);
    await this.#kill(victim, `, leader of term ${term},`);
    await this.#failover(victim, term);
  }

  async #finish(): Promise<void> {
    const { title, tasks } = this.options;
    title('8. The rest of the work');
    this.#attempt(this.#readResults());
    await this.#when('all tasks to end', () => this.results.size === tasks, 3 * this.#patienceMs + tasks * 50);
  }

  /** From the table: a process that was killed may have ended a task, and not have said so. */
  async #readResults(): Promise<void> {
    const { group, pool } = this.options;
    await Promise.all(this.#submitting);
    for await (const { key, state } of pool.gather(this.#keys)) {
      this.results.set(key, state);
      group.sawEnd(key);
    }
  }

  /** Begins to submit the next part of the tasks. */
  #submit(): void {
    const { tasks } = this.options;
    const from = this.#keys.length;
    const part = this.#submitting.length === PARTS - 1 ? tasks - from : Math.floor(tasks / PARTS);
    const keys = Array.from({ length: part }, (_, n) => `payment-${from + n + 1}`);
    this.#keys.push(...keys);
    const submitting = this.#insist(keys);
    this.#submitting.push(submitting);
    this.#attempt(submitting);
  }

  /** If this fails, so does whatever is waited for. */
  #attempt(doing: Promise<void>): void {
    doing.catch((error) => {
      this.#fault = error;
    });
  }

  /** A task that has a key may be submitted again: the second time changes nothing. */
  async #insist(keys: readonly string[]): Promise<void> {
    const { group, pool } = this.options;
    while (!group.isClosed) {
      try {
        await pool.scatter(keys.map((key) => ({ key, payload: null })));
        return;
      } catch (error) {
        if (!isTenureError(error, 'RequestFailed')) throw error;
      }
    }
  }

  async #kill(victim: MemberProcess, role = ''): Promise<void> {
    const { running, process, id } = victim;
    const tasks = `${running.size} ${running.size === 1 ? 'task' : 'tasks'}`;
    await this.options.group.kill(victim);
    this.options.say(`${id} (process ${process.pid})${role} is killed with ${tasks} under way`);
  }

  async #failover(victim: MemberProcess, term: number): Promise<void> {
    const { group, say } = this.options;
    const from = performance.now();
    const next = await this.#when('another leader', () => (group.term > term ? group.leader : undefined));
    say(
      `${next.id} leads term ${group.term}, after ${exactMs(performance.now() - from)}; the workers went on meanwhile`,
    );
    await this.#dealt();
    say(`the lanes of ${victim.id} have other workers: ${this.#shares()}`);
  }

  /** Waits until each of these has lanes, and each lane has a member that runs. */
  #dealt(members: readonly MemberProcess[] = []): Promise<unknown> {
    const { group } = this.options;
    const isDealt = () => new Set(group.atWork.flatMap(({ lanes }) => lanes)).size === group.options.work.lanes;
    return this.#when('the lanes to be dealt', () => isDealt() && members.every(({ lanes }) => lanes.length > 0));
  }

  /** Waits until this member has just begun a task, so that it is lost in the middle of it. Of few tasks, it may get none. */
  async #begins(member: MemberProcess): Promise<void> {
    const { begun } = member;
    const begins = this.#when(`${member.id} to begin a task`, () => member.begun > begun);
    await Promise.race([begins, sleep(realClock, LONGEST_IDLE_MS)]);
    begins.catch(() => {});
  }

  #leader(): Promise<MemberProcess> {
    return this.#when('a leader', () => this.options.group.leader);
  }

  #shares(): string {
    const { atWork } = this.options.group;
    return atWork.map(({ id, lanes }) => `${id} ${lanes.length}`).join(', ');
  }

  #when<T>(what: string, probe: () => T, limitMs = this.#patienceMs): Promise<NonNullable<T>> {
    const checked = () => {
      if (this.#fault !== undefined) throw this.#fault;
      return probe();
    };
    return this.options.group.when(what, checked, limitMs);
  }
}
