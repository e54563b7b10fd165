/**
 * How a process holds the lanes that the plan gives it. It says that it is there, reads the plan again and again, begins on what it
 * is given, and says how far it has followed when it has stopped on what was asked back.
 */
import { isDeepStrictEqual } from 'node:util';
import { type Instant, sleep } from '../../base/clock.js';
import { Latch, type Once } from '../../base/latch.js';
import type { Membership } from '../../cluster/membership.js';
import { asTenureError } from '../../election/request.js';
import type { PoolContext } from '../context.js';
import { judgeLane, leftOfLane } from './authority.js';
import { HeldLane } from './held-lane.js';
import { incarnationOf, type Lane, type Plan, STOPPED, type Word, workerName } from './plan.js';

export class LaneHolder {
  /** By number. One that is over stays until nothing is at work on it. */
  readonly #lanes = new Map<number, HeldLane>();
  #name = '';
  /** Set when work has stopped on a lane that was asked back: there may be something to say. */
  #stopped = new Latch();

  /**
   * @param begun called for each lane that is given to this process
   * @param prepare must succeed before it is given any
   */
  constructor(
    private readonly context: PoolContext,
    private readonly member: Membership,
    private readonly begun: (lane: HeldLane) => void,
    private readonly prepare: () => Promise<unknown> = async () => {},
  ) {}

  /** What the tasks that it claims say of it. */
  get name(): string {
    return this.#name;
  }

  /** The lanes that it has now. */
  get lanes(): HeldLane[] {
    return [...this.#lanes.values()].filter((lane) => lane.remainingMs() > 0);
  }

  /** Holds lanes until `stop` is set, or the process is no member any more; then until nothing is at work on them. */
  async run(stop: Once): Promise<void> {
    // Each registration of this process is another worker: what the one before had is lost.
    while (!stop.isSet && !this.member.signal.aborted) await this.#hold(stop);
  }

  /** Stops what is at work. Nothing is said of it before it has ended. */
  abandon(): void {
    for (const lane of this.#lanes.values()) lane.end();
  }

  async #hold(stop: Once): Promise<void> {
    const { plans, lanes, cluster } = this.context;
    const { clock, chance, pollMs, emitter, timings } = cluster;
    const { incarnation } = this.member;
    this.#name = workerName(incarnation, chance.attempt());
    let nth = 0;
    let said: Word | undefined;
    let readAt = clock.now();
    let { leaseMs } = timings;
    let isLost = false;
    for (;;) {
      // Also where only the plan cannot be read: the lanes are better off elsewhere.
      const isStale = clock.now().mono - readAt.mono > leaseMs;
      isLost ||= isStale || this.member.incarnation !== incarnation || this.member.signal.aborted;
      for (const lane of this.#lanes.values()) {
        if (isLost) lane.end();
        else if (stop.isSet) lane.askedBack.set();
      }
      const isEnding = isLost || stop.isSet; // once it is, it stays so: nothing is begun any more under this name
      this.#forgetEnded();
      if (isEnding && this.#lanes.size === 0) break;
      this.#stopped = new Latch();
      let pauseMs = pollMs;
      try {
        if (said === undefined) {
          await lanes(); // makes the plan of a new pool
          await this.prepare();
        }
        const sentAt = clock.now();
        const plan = await plans.read();
        readAt = sentAt;
        leaseMs = plan?.leaseMs ?? leaseMs;
        if (plan?.expiring) pauseMs = pollMs / 5;
        if (plan !== undefined) this.#follow(plan, readAt, isEnding);
        const word = this.#word(plan?.lanes ?? [], said?.followed ?? 0, isEnding);
        if (!isDeepStrictEqual(word, said)) {
          nth += 1;
          await plans.say(this.#name, word, nth);
          said = word;
        }
      } catch (cause) {
        emitter.emit('error', asTenureError(cause, 'Following the plan'));
      }
      const news = isEnding ? [] : [stop, this.member.signal];
      await sleep(clock, pauseMs, this.#stopped, ...news);
    }
    if (nth > 0) await this.#sayStopped(); // else no leader knows of it
  }

  #follow(plan: Plan, readAt: Instant, isEnding: boolean): void {
    for (const [number, lane] of plan.lanes.entries()) {
      const held = this.#lanes.get(number);
      const verdict = judgeLane(this.#name, lane);
      if (held !== undefined && (verdict === 'not mine' || held.token !== lane.token)) held.end();
      else if (verdict === 'asked back') held?.askedBack.set();
      else if (verdict === 'mine') held?.extend(readAt);
    }
    this.#forgetEnded();
    if (isEnding) return;
    for (const [number, lane] of plan.lanes.entries()) {
      if (judgeLane(this.#name, lane) === 'mine' && !this.#lanes.has(number))
        this.#begin(number, lane.token, readAt, plan.leaseMs);
    }
  }

  #begin(number: number, token: number, readAt: Instant, leaseMs: number): void {
    const { clock, timings } = this.context.cluster;
    const { member } = this;
    const incarnation = incarnationOf(this.#name); // a later registration has no claim to this lane
    const memberMs = () => (member.incarnation === incarnation ? member.remainingMs() : 0);
    const lane = new HeldLane(number, token, readAt, {
      clock,
      leftMs: (at) => leftOfLane(at, clock.now(), { leaseMs, drift: timings.drift }, memberMs()),
      stepDownMs: timings.stepDownMs,
      stopped: () => this.#stopped.set(),
    });
    if (lane.over.isSet) return;
    this.#lanes.set(number, lane);
    this.begun(lane);
  }

  /** A lane that was asked back ends with what was at work on it: only then may that be said. */
  #forgetEnded(): void {
    for (const [number, lane] of this.#lanes) {
      if (lane.isAtWork || !lane.askedBack.isSet) continue;
      lane.end();
      this.#lanes.delete(number);
    }
  }

  /** A lane on which work goes on keeps no other one back. */
  #word(lanes: readonly Lane[], followed: number, isEnding: boolean): Word {
    this.#forgetEnded();
    if (isEnding) return { followed: STOPPED, atWork: [...this.#lanes.keys()] };
    const asked = lanes.flatMap(({ owner, drain }, number) =>
      owner === this.#name && drain !== undefined ? [{ drain, number }] : [],
    );
    return {
      followed: Math.max(followed, ...asked.map(({ drain }) => drain)),
      atWork: asked.map(({ number }) => number).filter((number) => this.#lanes.has(number)),
    };
  }

  /** So that the next owner need not wait. If it cannot be said, a lease has to run out. */
  async #sayStopped(): Promise<void> {
    const { plans, cluster } = this.context;
    const { clock, timings, emitter } = cluster;
    const until = clock.now().mono + timings.leaseMs;
    while (clock.now().mono < until) {
      try {
        return await plans.say(this.#name, { followed: STOPPED, atWork: [] }, STOPPED); // its last word
      } catch (cause) {
        emitter.emit('error', asTenureError(cause, 'Giving back the lanes'));
        await sleep(clock, timings.renewMs);
      }
    }
  }
}
