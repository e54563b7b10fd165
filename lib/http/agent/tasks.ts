/**
 * The tasks that an agent does with the program beside it, one at a time. What it answers is a promise: "for `remainingMs` no other
 * worker has this task, counted from before you asked". A task goes back only when the program has ended it, or no promise is left.
 */

import { realClock as clock, sleep } from '../../base/clock.js';
import { show, TenureError } from '../../base/errors.js';
import { anySet, isSet, Latch, type Once } from '../../base/latch.js';
import { realChance } from '../../base/random.js';
import type { Cluster, Membership } from '../../cluster/index.js';
import { MAX_REQUEST_WAIT_MS } from '../../names/limits.js';
import type { Worker, Workforce } from '../../workforce/index.js';
import { GiveBack, type Task } from '../../workforce/tasks/claim.js';
import { jsonText } from '../../workforce/tasks/json-text.js';
import { Problem } from '../api/problem.js';
import type { Answer, Asked } from '../api/routes.js';
import type { Contact } from './client-liveness.js';
import { openPool } from './served-clusters.js';

/** A task that the program does not take within this time, in ms, is left to others; and so are the next, until it asks again. */
const OFFERED_MS = 5_000;
/** Between two looks at whether a result is in the table, in ms. */
const LOOK_EVERY_MS = 50;

/** Why the agent has stopped working for the program: that has left, or was silent for too long, or the agent is closed. */
export type WhyOver = 'left' | 'silent' | 'closing';

/** One task, offered to the program, and then the program's. */
class Claimed {
  readonly id = realChance.attempt();
  readonly taken = new Latch();
  readonly ended = new Latch();
  outcome: { readonly value: unknown } | { readonly error: string } | undefined;
  /** Until when no other worker may have it: monotonic ms. */
  #promisedUntil = 0;

  constructor(
    readonly task: Task,
    private readonly contactMs: number,
  ) {}

  /** What the program is promised: the answer binds. */
  promise(): number {
    if (this.ended.isSet || this.task.signal.aborted) return 0;
    const ms = Math.floor(Math.min(this.contactMs, this.task.remainingMs()));
    this.#promisedUntil = Math.max(this.#promisedUntil, clock.now().mono + ms);
    return ms;
  }

  promisedMs(): number {
    return Math.max(0, this.#promisedUntil - clock.now().mono);
  }

  end(outcome: NonNullable<Claimed['outcome']>): void {
    this.outcome ??= outcome;
    this.ended.set();
  }
}

/** The work of one program in one pool. */
export class AgentClaims {
  /** What is offered, or the program's; and the one before: its end may be asked for again. */
  #claimed: Claimed | undefined;
  #before: Claimed | undefined;
  #news = new Latch();
  readonly #over = new Latch();
  #why: WhyOver | undefined;
  /** While the program asks for tasks. */
  #worker: Worker | undefined;

  private constructor(
    private readonly pool: Workforce,
    private readonly member: Membership,
    private readonly contact: Contact,
  ) {}

  /** @throws Problem `NoTask` for a pool that was never used */
  static async open(cluster: Cluster, pool: string, member: Membership, contact: Contact): Promise<AgentClaims> {
    return new AgentClaims(await openPool(cluster, pool), member, contact);
  }

  /** The task that the program has; else the next one, as soon as there is one. */
  async claim(waitMs: number, ...until: readonly (Once | AbortSignal)[]): Promise<Answer<'Claimed'>> {
    this.#worker ??= this.pool.work(this.member, (task) => this.#handle(task), { concurrency: 1 });
    const late = new Latch();
    const cancel = clock.after(waitMs, () => late.set());
    const stop = [...until, late, this.#over];
    const isOpen = () => this.#claimed !== undefined && !this.#claimed.ended.isSet;
    while (!isOpen() && !stop.some(isSet)) {
      await sleep(clock, this.contact.ms / 2, this.#news, ...stop);
      this.contact.touch(); // while it waits for the answer it lives
    }
    cancel();
    if (!isOpen()) return {};
    const claimed = this.#claimed!;
    claimed.taken.set();
    const { key, payload, tries, fence } = claimed.task;
    return { task: { key, claim: claimed.id, payload, tries, token: fence.token, remainingMs: claimed.promise() } };
  }

  state(key: string, { claim }: Asked<'ClaimQuery'>): Answer<'ClaimState'> {
    return { key, remainingMs: this.#of(key, claim).promise() };
  }

  /** Resolves when the result is in the table, or is refused there. */
  async complete(key: string, { claim, value }: Asked<'Complete'>): Promise<Answer<'Ended'>> {
    const claimed = this.#of(key, claim);
    jsonText('The result', value); // what cannot be written is the program's to mend, and no failure of the task
    claimed.end({ value });
    const { token } = claimed.task.fence;
    for (const began = clock.now().mono; clock.now().mono - began < MAX_REQUEST_WAIT_MS; ) {
      const task = await this.pool.context.tasks.read(key);
      const isOurs = task?.token === token && 'value' in claimed.outcome!;
      if (!isOurs || task?.state !== 'open') return { key, accepted: isOurs && task?.state === 'done' };
      if (claimed.task.signal.aborted) return { key, accepted: false };
      await sleep(clock, LOOK_EVERY_MS);
    }
    throw new TenureError('RequestFailed', 'The result is not in the table yet: send it again.');
  }

  fail(key: string, { claim, error = 'The program gives no reason.' }: Asked<'Fail'>): Answer<'Ended'> {
    const claimed = this.#of(key, claim);
    const accepted = !claimed.task.signal.aborted;
    claimed.end({ error });
    return { key, accepted };
  }

  /** Gives everything back. Resolves when nothing is left that was promised. */
  async close(why: WhyOver): Promise<void> {
    this.#why = why;
    this.#over.set();
    await this.pool.close();
  }

  async #handle(task: Task): Promise<unknown> {
    const claimed = new Claimed(task, this.contact.ms);
    this.#before = this.#claimed;
    this.#claimed = claimed;
    const news = this.#news;
    this.#news = new Latch();
    news.set();
    await sleep(clock, OFFERED_MS, claimed.taken, this.#over, task.signal);
    if (!claimed.taken.isSet) {
      claimed.ended.set(); // too late to take it
      void this.#worker?.close();
      this.#worker = undefined;
      throw new GiveBack();
    }
    await anySet(claimed.ended, this.#over, task.signal);
    if (this.#why !== 'left') await sleep(clock, claimed.promisedMs(), claimed.ended);
    const { outcome } = claimed;
    claimed.ended.set();
    if (outcome === undefined) {
      throw this.#why === 'silent' ? new Error(`The program has not asked for ${this.contact.ms} ms.`) : new GiveBack();
    }
    if ('error' in outcome) throw new Error(outcome.error);
    return outcome.value;
  }

  #of(key: string, claim: string): Claimed {
    const claimed = [this.#claimed, this.#before].find((one) => one?.id === claim && one.task.key === key);
    if (claimed !== undefined) return claimed;
    throw new Problem(
      404,
      'NoTask',
      `The program has no claim ${show(claim)} on task ${show(key)}: it is over. Ask for the next task.`,
    );
  }
}
