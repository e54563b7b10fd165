/**
 * Wake-up datagrams, which tell a worker about a task as soon as it is stored. They are only hints: a lost one falls back
 * to polling, and a forged one costs a read or a refused claim.
 */
import { tryParseJson } from '../../../base/json-text.js';
import { sendDatagram } from '../../../base/udp.js';
import type { ClusterContext } from '../../cluster/context.js';
import { Due } from '../store/due.js';
import type { LanePlan } from '../store/plan.js';
import type { PlanStore } from '../store/plan-store.js';
import { bucketOf, type WaitingTask } from '../store/task-record.js';

/** A submitter or a waiter keeps the workers' addresses for this many polls, unless it finds them outdated. */
const PLAN_POLLS = 10;
/** How often a full worker passes a hint on to another. */
const MAX_HOPS = 3;
const TAG = 'tenure-task';

export interface TaskHint extends WaitingTask {
  readonly hops: number;
}

/** Parses a datagram. Returns undefined unless it is a hint for this pool. */
export function parseHint(bytes: Buffer, pool: string): TaskHint | undefined {
  const fields = tryParseJson(bytes.toString());
  if (!Array.isArray(fields)) return undefined;
  const [tag, forPool, lane, due, hops] = fields as unknown[];
  const isDue = typeof due === 'string' && /^[123]#\d{14}#.{1,256}$/su.test(due);
  const isValid = tag === TAG && forPool === pool && Number.isSafeInteger(lane) && Number.isSafeInteger(hops);
  return isValid && isDue ? { lane: lane as number, due: new Due(due), hops: hops as number } : undefined;
}

interface LocalWorker {
  /** Returns whether it has a free slot for the task. */
  offer(task: WaitingTask): boolean;
  cancelled(key: string): void;
}

/** Announces new tasks to the workers of this process, and to those that listen for datagrams. */
export class TaskWaker {
  /** The workers of this process. */
  readonly local = new Set<LocalWorker>();
  #plan: { readonly at: number; readonly read: Promise<LanePlan | undefined> } | undefined;

  /** @param pool the cluster and the pool, as in `shop/sums` */
  constructor(
    private readonly cluster: Pick<ClusterContext, 'clock' | 'pollMs' | 'sendDatagram'>,
    private readonly plans: PlanStore,
    private readonly pool: string,
  ) {}

  /** Call it early, so that the workers' addresses are known once a task is stored. */
  readPlanAhead(): void {
    void this.recentPlan();
  }

  /** Reads the plan, unless that was done recently. Resolves to undefined if the read has failed. */
  recentPlan(maxAgePolls = PLAN_POLLS): Promise<LanePlan | undefined> {
    const { clock, pollMs } = this.cluster;
    const at = clock.now().mono;
    if (this.#plan === undefined || at - this.#plan.at >= maxAgePolls * pollMs)
      this.#plan = { at, read: this.plans.read().catch(() => undefined) };
    return this.#plan.read;
  }

  /** Offers a task to this process's workers, or else notifies another. */
  async announce(task: WaitingTask): Promise<void> {
    if (![...this.local].some((worker) => worker.offer(task))) await this.notify([task]);
  }

  /** Sends a datagram about each task, if any worker listens. */
  async notify(tasks: readonly WaitingTask[]): Promise<void> {
    const plan = await this.#plan?.read;
    if (plan !== undefined) for (const task of tasks) this.send({ ...task, hops: 0 }, plan, undefined);
  }

  /** Sends a hint to its next recipient, if any worker listens. */
  send(hint: TaskHint, plan: LanePlan, sender: string | undefined): void {
    const { lane, due, hops } = hint;
    const address = recipientOf(hint, plan, sender);
    if (address !== undefined)
      (this.cluster.sendDatagram ?? sendDatagram)(JSON.stringify([TAG, this.pool, lane, due.sortKey, hops]), address);
  }
}

/**
 * The address that a hint goes to next: first the lane's owner, and then the other workers in turn, but never `sender`.
 * The key decides where that round begins, which spreads a full worker's tasks. A random choice could go back and forth
 * between two full workers, and miss a free one.
 */
export function recipientOf(
  { lane, due, hops }: TaskHint,
  plan: LanePlan,
  sender: string | undefined,
): string | undefined {
  if (hops < 0 || hops > MAX_HOPS) return undefined;
  const listening = [...(plan.claimants?.workers ?? [])].filter(([, { isReady, wakeAt }]) => isReady && wakeAt);
  const owners = listening.filter(([name]) => name === plan.lanes[lane]?.owner);
  const others = listening.filter((worker) => worker !== owners[0]);
  const start = others.length > 1 ? bucketOf(`>${due.key}`, others.length) : 0;
  const route = [...owners, ...others.slice(start), ...others.slice(0, start)];
  const next = [hops, hops + 1].map((step) => route[step % route.length]).find((worker) => worker?.[0] !== sender);
  return next?.[1].wakeAt;
}
