/**
 * An operator's view and change of a lane's checkpoint. The change takes effect with one write (`checkpoint-store.ts`). A
 * second write marks the plan, so that the owner interrupts work that would otherwise never notice.
 */
import { isTenureError, show, TenureError } from '../../../base/errors.js';
import { badOption, checkInteger, checkKeys } from '../../../base/option-checks.js';
import {
  type CheckpointChange,
  type CheckpointOptions,
  type CheckpointStatus,
  isExpected,
  type ResolvedChange,
  resolveChange,
  valueUnlessDamaged,
} from '../../../election/checkpoint/change.js';
import { parseCheckpoint } from '../../../election/checkpoint/value.js';
import type { LeaseKeys } from '../../../lease/key.js';
import { isLive } from '../../cluster/member.js';
import { laneKeys } from '../lanes/lane-term.js';
import { useOfPlan } from '../lanes/pool-use.js';
import { MAX_LANES } from '../lanes/settings.js';
import type { PoolContext } from '../pool/context.js';
import { withRetries } from '../pool/requests.js';
import type { StoredCheckpoint } from '../store/checkpoint-store.js';
import { incarnationOf, type LanePlan, STOPPED, type WorkerAck } from '../store/plan.js';

/** The options of {@link LaneOperator.setCheckpoint}. The lane's work is always interrupted. */
export type LaneCheckpointOptions = Omit<CheckpointOptions, 'interrupt'>;

/** One lane of a pool of shards, returned by `Workforce.lane`. Its methods are those of an `Election`. */
export class LaneOperator {
  readonly #keys: LeaseKeys;

  /** @internal Created by `Workforce`. */
  constructor(
    private readonly open: () => PoolContext,
    private readonly number: number,
    /** The number of lanes that a new pool will have, if it is known. */
    private readonly lanes = MAX_LANES,
  ) {
    this.#keys = laneKeys(open(), checkInteger('lane', number, 0, MAX_LANES - 1));
  }

  /**
   * Reads the checkpoint, without disturbing the owner.
   * @throws TenureError `BadOption` if the pool has no such lane or runs tasks; `MalformedRecord` if the value is damaged;
   * `RequestFailed`, or a permanent failure
   */
  async checkpointStatus(): Promise<CheckpointStatus> {
    const context = this.open();
    const [plan, stored] = await Promise.all([withRetries(context, () => context.plans.read()), this.#read(context)]);
    this.#checkLane(context, plan);
    return { value: parseCheckpoint(this.#keys, stored?.checkpoint) };
  }

  /**
   * Replaces the checkpoint, such as to skip a message. From then on, the saves and fenced transactions of the running call
   * are refused. Its signal aborts within a poll, and the next call starts from the new value. A pool that has never been
   * used starts from it too.
   *
   * @param options see {@link LaneCheckpointOptions}. Without `expect`, the change also replaces what the owner has just saved
   * @throws TenureError `BadOption` or `RecordTooLarge` before any change; `Busy` if another operator has come between;
   * `RequestFailed` if the outcome is unknown, or a permanent failure. Rejects with the reason of `signal` if that aborts
   * before the change is sent.
   */
  async setCheckpoint(value: unknown, options: LaneCheckpointOptions = {}): Promise<CheckpointChange> {
    if (value === undefined)
      throw badOption('The value of setCheckpoint()', 'JSON (resetCheckpoint() removes the checkpoint)', value);
    return this.#change('setCheckpoint()', value, options);
  }

  /** Removes the checkpoint, in the same way as {@link setCheckpoint}. */
  async resetCheckpoint(options: LaneCheckpointOptions = {}): Promise<CheckpointChange> {
    return this.#change('resetCheckpoint()', undefined, options);
  }

  async #change(method: string, value: unknown, options: LaneCheckpointOptions): Promise<CheckpointChange> {
    checkKeys(method, options, ['expect', 'signal']);
    const change = resolveChange(method, value, options);
    const context = this.open();
    const [{ plan, acks }, seen] = await Promise.all([
      withRetries(context, () => context.plans.readWithAcks()),
      this.#read(context),
    ]);
    this.#checkLane(context, plan);
    await this.#checkOwner(context, plan?.lanes[this.number]?.owner, acks);
    const result = await this.#replace(context, change, seen).catch(async (error) => {
      if (isTenureError(error, 'RequestFailed')) await this.#tellOwner(context).catch(() => {}); // it may have been applied
      throw error;
    });
    if (result.changed) await this.#tellOwner(context);
    return result;
  }

  /** Repeats only if the lane's first owner has created the item meanwhile, or has saved the same value in another form. */
  async #replace(
    context: PoolContext,
    change: ResolvedChange,
    read: StoredCheckpoint | undefined,
  ): Promise<CheckpointChange> {
    const id = context.cluster.random.id();
    for (let seen = read; ;) {
      const previous = this.#valueIn(seen);
      if (!isExpected(change, previous)) return { changed: false, previous };
      change.signal?.throwIfAborted();
      const write = { seen, isExpected: change.expected !== undefined, json: change.json, id };
      const { applied, found } = await withRetries(context, () => context.checkpoints.replace(this.#keys, write));
      if (applied) return { changed: true, previous: this.#valueIn(found) };
      if (found?.changedBy === id) return { changed: true, previous }; // the reply to an earlier try was lost
      if (found?.changedBy !== seen?.changedBy) {
        const message = `Another operator has just changed the checkpoint of ${this.#keys.title}. Read it before you try again.`;
        throw new TenureError('Busy', message);
      }
      seen = found;
    }
  }

  async #tellOwner(context: PoolContext): Promise<void> {
    try {
      await withRetries(context, () => context.plans.noteChangedCheckpoint(context.cluster.random.id()));
    } catch (cause) {
      if (!isTenureError(cause)) throw cause;
      const message =
        `The checkpoint of ${this.#keys.title} was changed, but its owner was not told, and stops only when its next ` +
        `write is refused. To interrupt it, set the same value again. ${cause.message}`;
      throw new TenureError(cause.code, message, { cause, details: { changed: true } });
    }
  }

  #read(context: PoolContext): Promise<StoredCheckpoint | undefined> {
    return withRetries(context, () => context.checkpoints.read(this.#keys));
  }

  #valueIn(stored: StoredCheckpoint | undefined): unknown {
    return valueUnlessDamaged(() => parseCheckpoint(this.#keys, stored?.checkpoint));
  }

  #checkLane({ pool }: PoolContext, plan: LanePlan | undefined): void {
    checkInteger('lane', this.number, 0, (plan?.lanes.length ?? this.lanes) - 1);
    if (plan !== undefined && useOfPlan(plan) === 'tasks')
      throw new TenureError('BadOption', `Pool ${show(pool)} runs tasks, so its lanes have no checkpoints.`);
  }

  /** An owner of release 0.15 has no checkpoint, and would find its fence taken for as long as it keeps the lane. */
  async #checkOwner(
    context: PoolContext,
    owner: string | undefined,
    acks: ReadonlyMap<string, WorkerAck>,
  ): Promise<void> {
    const ack = acks.get(owner ?? '');
    if (ack === undefined || ack.failingLanes !== undefined || ack.ackedRevision === STOPPED) return;
    const { entries } = await withRetries(context, () => context.cluster.store.list());
    const member = entries.find((entry) => entry.incarnation === incarnationOf(owner!) && isLive(entry));
    if (member === undefined) return;
    throw new TenureError(
      'BadOption',
      `The checkpoint of ${this.#keys.title} was not changed, because its owner ${show(member.id)} runs release 0.15, ` +
        'whose lanes have no checkpoints. Upgrade or stop that worker first.',
    );
  }
}
