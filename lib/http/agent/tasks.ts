/**
 * Tasks that the agent claims for a client, one at a time. Each response is a grant: no other worker has the task for
 * `remainingMs`, counted from before the request was sent. A task is given back only when the client has finished it or
 * every grant has expired.
 */

import { realClock as clock, sleep } from '../../base/clock.js';
import { show, TenureError } from '../../base/errors.js';
import { anySet, isSet, Latch, type Once } from '../../base/latch.js';
import { realChance } from '../../base/random.js';
import type { Cluster, Membership } from '../../cluster/index.js';
import { MAX_REQUEST_WAIT_MS } from '../../names/limits.js';
import type { Worker, Workforce } from '../../workforce/index.js';
import { GiveBack, type Task } from '../../workforce/tasks/claim.js';
import { jsonText } from '../../workforce/tasks/dynamodb.js';
import { Problem } from '../api/problem.js';
import type { Answer, Asked } from '../api/routes.js';
import type { Contact } from './client-liveness.js';
import { openPool } from './served-clusters.js';

/** A task that the client does not take within this time is given back, and claiming stops until its next request. */
const OFFERED_MS = 5_000;
/** The interval for polling whether a result has been recorded. */
const LOOK_EVERY_MS = 50;

/** Why the agent stopped working for a client: it left, it timed out, or the agent is shutting down. */
export type WhyOver = 'left' | 'silent' | 'closing';

/** One task, first offered to the client and then held by it. */
class Claimed {
  readonly id = realChance.attempt();
  readonly taken = new Latch();
  readonly ended = new Latch();
  outcome: { readonly value: unknown } | { readonly error: string } | undefined;
  /** When the last grant expires, in monotonic ms. */
  #promisedUntil = 0;

  constructor(
    readonly task: Task,
    private readonly contactMs: number,
  ) {}

  /** Records a grant and returns its duration. */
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

/** One client's claims in one pool. */
export class AgentClaims {
  /** The current claim, and the previous one, whose completion the client may retry. */
  #claimed: Claimed | undefined;
  #before: Claimed | undefined;
  #news = new Latch();
  readonly #over = new Latch();
  #why: WhyOver | undefined;
  /** Runs while the client is asking for tasks. */
  #worker: Worker | undefined;

  private constructor(
    private readonly pool: Workforce,
    private readonly member: Membership,
    private readonly contact: Contact,
  ) {}

  /** @throws Problem `NoTask` if the pool does not exist */
  static async open(cluster: Cluster, pool: string, member: Membership, contact: Contact): Promise<AgentClaims> {
    return new AgentClaims(await openPool(cluster, pool), member, contact);
  }

  /** Returns the client's current task, or waits for the next one. */
  async claim(waitMs: number, ...until: readonly (Once | AbortSignal)[]): Promise<Answer<'Claimed'>> {
    this.#worker ??= this.pool.work(this.member, (task) => this.#handle(task), { concurrency: 1 });
    const late = new Latch();
    const cancel = clock.after(waitMs, () => late.set());
    const stop = [...until, late, this.#over];
    const isOpen = () => this.#claimed !== undefined && !this.#claimed.ended.isSet;
    while (!isOpen() && !stop.some(isSet)) {
      await sleep(clock, this.contact.ms / 2, this.#news, ...stop);
      this.contact.touch(); // a pending request counts as contact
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

  /** Resolves when the result has been recorded or rejected. */
  async complete(key: string, { claim, value }: Asked<'Complete'>): Promise<Answer<'Ended'>> {
    const claimed = this.#of(key, claim);
    jsonText('The result', value); // an invalid result is a client error, not a failed try
    claimed.end({ value });
    const { token } = claimed.task.fence;
    for (const began = clock.now().mono; clock.now().mono - began < MAX_REQUEST_WAIT_MS; ) {
      const task = await this.pool.context.tasks.read(key);
      const isOurs = task?.token === token && 'value' in claimed.outcome!;
      if (!isOurs || task?.state !== 'open') return { key, accepted: isOurs && task?.state === 'done' };
      if (claimed.task.signal.aborted) return { key, accepted: false };
      await sleep(clock, LOOK_EVERY_MS);
    }
    throw new TenureError('RequestFailed', 'The result has not been recorded yet. Retry the request.');
  }

  fail(key: string, { claim, error = 'The program gave no reason.' }: Asked<'Fail'>): Answer<'Ended'> {
    const claimed = this.#of(key, claim);
    const accepted = !claimed.task.signal.aborted;
    claimed.end({ error });
    return { key, accepted };
  }

  /** Gives all tasks back. Resolves when no grant is outstanding. */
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
      claimed.ended.set(); // the offer has expired
      void this.#worker?.close();
      this.#worker = undefined;
      throw new GiveBack();
    }
    await anySet(claimed.ended, this.#over, task.signal);
    if (this.#why !== 'left') await sleep(clock, claimed.promisedMs(), claimed.ended);
    const { outcome } = claimed;
    claimed.ended.set();
    if (outcome === undefined) {
      throw this.#why === 'silent'
        ? new Error(`The program sent no request for ${this.contact.ms} ms.`)
        : new GiveBack();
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
      `The program has no claim ${show(claim)} on task ${show(key)}: the claim has ended. Claim the next task.`,
    );
  }
}
