/**
 * The worker's side of the lane protocol. It announces the worker, polls the plan, starts work on assigned lanes, and
 * acknowledges revocations once the work has stopped.
 */
import { isDeepStrictEqual } from 'node:util';
import { type Instant, sleep } from '../../base/clock.js';
import { Latch, type ReadonlyLatch } from '../../base/latch.js';
import type { Membership } from '../../cluster/membership.js';
import { asTenureError } from '../../election/request.js';
import type { PoolContext } from '../context.js';
import { HeldLane, laneRemainingMs, laneStatus } from './held-lane.js';
import { incarnationOf, type Lane, type LanePlan, STOPPED, type WorkerAck, workerName } from './plan.js';

export class LaneHolder {
  /** By lane number. A lane that has ended stays until its work has stopped. */
  readonly #lanes = new Map<number, HeldLane>();
  #name = '';
  /** Set when work stops on a revoked lane, so that the acknowledgement is sent promptly. */
  #stopped = new Latch();

  /**
   * @param onAssigned called for each lane assigned to this worker
   * @param prepare must succeed before the worker asks for lanes
   */
  constructor(
    private readonly context: PoolContext,
    private readonly member: Membership,
    private readonly onAssigned: (lane: HeldLane) => void,
    private readonly prepare: () => Promise<unknown> = async () => {},
  ) {}

  /** The worker's name in the plan and in its claims. */
  get name(): string {
    return this.#name;
  }

  /** The lanes currently owned. */
  get lanes(): HeldLane[] {
    return [...this.#lanes.values()].filter((lane) => lane.remainingMs() > 0);
  }

  /** Holds lanes until `stop` is set or the membership ends, then waits for their work to stop. */
  async run(stop: ReadonlyLatch): Promise<void> {
    // Each registration is a new worker, and inherits no lanes.
    while (!stop.isSet && !this.member.signal.aborted) await this.#hold(stop);
  }

  /** Aborts all running work. Lanes are still acknowledged only after their work has ended. */
  abandon(): void {
    for (const lane of this.#lanes.values()) lane.end();
  }

  async #hold(stop: ReadonlyLatch): Promise<void> {
    const { plans, lanes, cluster } = this.context;
    const { clock, chance, pollMs, emitter, timings } = cluster;
    const { incarnation } = this.member;
    this.#name = workerName(incarnation, chance.attempt());
    let seq = 0;
    let lastAck: WorkerAck | undefined;
    let readAt = clock.now();
    let { leaseMs } = timings;
    let isLost = false;
    for (;;) {
      // Give up even if only the plan is unreadable, so that the lanes can move to other workers.
      const isStale = clock.now().mono - readAt.mono > leaseMs;
      isLost ||= isStale || this.member.incarnation !== incarnation || this.member.signal.aborted;
      for (const lane of this.#lanes.values()) {
        if (isLost) lane.end();
        else if (stop.isSet) lane.revoked.set();
      }
      const isEnding = isLost || stop.isSet; // stays true: no new work starts under this name
      this.#forgetEnded();
      if (isEnding && this.#lanes.size === 0) break;
      this.#stopped = new Latch();
      let pauseMs = pollMs;
      try {
        if (lastAck === undefined) {
          await lanes(); // creates the plan of a new pool
          await this.prepare();
        }
        const sentAt = clock.now();
        const plan = await plans.read();
        readAt = sentAt;
        leaseMs = plan?.leaseMs ?? leaseMs;
        if (plan?.expiring) pauseMs = pollMs / 5;
        if (plan !== undefined) this.#applyPlan(plan, readAt, isEnding);
        const ack = this.#ack(plan?.lanes ?? [], lastAck?.ackedRevision ?? 0, isEnding);
        if (!isDeepStrictEqual(ack, lastAck)) {
          seq += 1;
          await plans.say(this.#name, ack, seq);
          lastAck = ack;
        }
      } catch (cause) {
        emitter.emit('error', asTenureError(cause, 'Polling the plan'));
      }
      const wakeUps = isEnding ? [] : [stop, this.member.signal];
      await sleep(clock, pauseMs, this.#stopped, ...wakeUps);
    }
    if (seq > 0) await this.#acknowledgeStop(); // otherwise no assigner knows this worker
  }

  #applyPlan(plan: LanePlan, readAt: Instant, isEnding: boolean): void {
    for (const [number, lane] of plan.lanes.entries()) {
      const held = this.#lanes.get(number);
      const verdict = laneStatus(this.#name, lane);
      if (held !== undefined && (verdict === 'not mine' || held.token !== lane.token)) held.end();
      else if (verdict === 'revoked') held?.revoked.set();
      else if (verdict === 'mine') held?.extend(readAt);
    }
    this.#forgetEnded();
    if (isEnding) return;
    for (const [number, lane] of plan.lanes.entries()) {
      if (laneStatus(this.#name, lane) === 'mine' && !this.#lanes.has(number))
        this.#startLane(number, lane.token, readAt, plan.leaseMs);
    }
  }

  #startLane(number: number, token: number, readAt: Instant, leaseMs: number): void {
    const { clock, timings } = this.context.cluster;
    const { member } = this;
    const incarnation = incarnationOf(this.#name); // a later registration does not own this lane
    const memberMs = () => (member.incarnation === incarnation ? member.remainingMs() : 0);
    const lane = new HeldLane(number, token, readAt, {
      clock,
      leftMs: (at) => laneRemainingMs(at, clock.now(), { leaseMs, drift: timings.drift }, memberMs()),
      stepDownMs: timings.stepDownMs,
      stopped: () => this.#stopped.set(),
    });
    if (lane.over.isSet) return;
    this.#lanes.set(number, lane);
    this.onAssigned(lane);
  }

  /** Drops revoked lanes whose work has ended. Only those may be acknowledged as released. */
  #forgetEnded(): void {
    for (const [number, lane] of this.#lanes) {
      if (lane.isBusy || !lane.revoked.isSet) continue;
      lane.end();
      this.#lanes.delete(number);
    }
  }

  /** The current acknowledgement. It lists the busy lanes, so that they do not hold back the others. */
  #ack(lanes: readonly Lane[], ackedRevision: number, isEnding: boolean): WorkerAck {
    this.#forgetEnded();
    if (isEnding) return { ackedRevision: STOPPED, busyLanes: [...this.#lanes.keys()] };
    const revocations = lanes.flatMap(({ owner, drain }, number) =>
      owner === this.#name && drain !== undefined ? [{ drain, number }] : [],
    );
    return {
      ackedRevision: Math.max(ackedRevision, ...revocations.map(({ drain }) => drain)),
      busyLanes: revocations.map(({ number }) => number).filter((number) => this.#lanes.has(number)),
    };
  }

  /** Sends the final acknowledgement, so that the next owners need not wait. If it fails, they wait for a lease. */
  async #acknowledgeStop(): Promise<void> {
    const { plans, cluster } = this.context;
    const { clock, timings, emitter } = cluster;
    const until = clock.now().mono + timings.leaseMs;
    while (clock.now().mono < until) {
      try {
        return await plans.say(this.#name, { ackedRevision: STOPPED, busyLanes: [] }, STOPPED); // the highest sequence number
      } catch (cause) {
        emitter.emit('error', asTenureError(cause, 'Releasing the lanes'));
        await sleep(clock, timings.renewMs);
      }
    }
  }
}
