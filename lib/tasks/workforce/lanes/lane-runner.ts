/**
 * Runs the work on one lane, for as long as this worker owns it. The work runs in terms, as a leader's does. Each term has
 * a token, a fence and a signal of its own, and starts from the checkpoint that the earlier ones have left. A failure ends
 * the term. A return does not, because the function may have started something that relies on its signal.
 *
 * Tokens are revisions of the plan. An owner may use any number from its assignment up to a revision in which the lane is
 * still its own and not revoked, and it raises the revision when it needs more. So the next owner's token is always
 * higher, also if that owner or its assigner runs release 0.15.
 */
import { sleep } from '../../../base/clock.js';
import { formatDuration } from '../../../base/durations.js';
import { isTenureError, TenureError } from '../../../base/errors.js';
import { anySet, firstOf, Latch, type ReadonlyLatch } from '../../../base/latch.js';
import { describeThrown } from '../../../base/thrown.js';
import type { Context, ResolvedHealthCheck } from '../../../candidate/context.js';
import { asTenureError, sendRequest } from '../../../candidate/request.js';
import { isAbortError } from '../../../candidate/term/abort-errors.js';
import { Health } from '../../../candidate/term/health.js';
import { TermCheckpoint } from '../../../election/checkpoint/term-checkpoint.js';
import type { PoolContext } from '../pool/context.js';
import { untilAnswered } from '../pool/requests.js';
import { type HeldLane, laneStatus } from './held-lane.js';
import { LaneProgress } from './lane-progress.js';
import { LaneTerm, laneContext } from './lane-term.js';
import type { LaneWork, OwnedLane } from './owned-lane.js';
import type { WorkerSession } from './session.js';

/** The arguments of `Workforce.own`. */
export interface LaneProgram {
  readonly work: LaneWork;
  readonly healthCheckOf: (lane: OwnedLane) => ResolvedHealthCheck | undefined;
}

export class LaneRunner {
  readonly #lease: Context;
  readonly #progress: LaneProgress;
  /** The highest token that is used up. */
  #used: number;
  /** Whether it waits for a call that has outlasted `drainMs`. */
  #isHung = false;
  /** When a failure was last reported, in monotonic ms. */
  #reportedAt = Number.NEGATIVE_INFINITY;

  constructor(
    private readonly context: PoolContext,
    private readonly lane: HeldLane,
    private readonly session: WorkerSession,
    private readonly program: LaneProgram,
  ) {
    const { clock, timings } = context.cluster;
    this.#lease = laneContext(context, lane.number, session.name);
    this.#progress = new LaneProgress(clock, timings.leaseMs);
    this.#used = lane.token - 1;
    lane.trouble = () => (this.#isHung ? 'hung' : this.#progress.isFailing ? 'failing' : undefined);
  }

  async run(): Promise<void> {
    const { clock, pollMs, emitter } = this.context.cluster;
    const { revoked } = this.lane;
    while (!revoked.isSet) {
      try {
        const token = await this.#nextToken();
        if (token !== undefined) await this.#runTerm(new LaneTerm(this.#lease, this.lane, token));
      } catch (cause) {
        this.#progress.failedToStart();
        emitter.emit('error', asTenureError(cause, `Starting the work on ${this.#lease.place.title}`));
      }
      await sleep(clock, pollMs, revoked);
    }
  }

  /** Undefined if the lane is about to be taken away. */
  async #nextToken(): Promise<number | undefined> {
    const { session, lane } = this;
    if (session.plan!.rev <= this.#used) {
      const revoked = firstOf(lane.revoked); // a closing worker does not wait for the table
      await Promise.race([session.raiseTokenAbove(this.#used), anySet(revoked)]).finally(revoked.release);
    }
    const { rev, lanes } = session.plan!;
    const listed = lanes[lane.number]!;
    const isMine = laneStatus(session.name, listed) === 'mine' && listed.token === lane.token;
    if (!isMine || rev <= this.#used) return undefined;
    this.#used += 1;
    return this.#used;
  }

  async #runTerm(term: LaneTerm): Promise<void> {
    const changed = this.session.checkpointsChanged; // an operator may write just after the raise
    try {
      const raised = await term.raise();
      if (this.lane.hasLapsed() || term.stopped.isSet) return;
      if (raised.is === 'given up') throw raised.failure ?? term.lostError('The fence was not raised');
      if (raised.is === 'ahead') await this.#skipTo(raised.term);
      if (raised.is !== 'raised') return;
      void this.#followOperators(term, changed);
      await this.#work(term, new TermCheckpoint(this.#lease, term, term.fence, raised.fence));
    } finally {
      term.ended.set();
    }
  }

  /** A token that the plan has issued is a later owner's, or this worker's from before its lease had lapsed. */
  async #skipTo(token: number): Promise<void> {
    await this.session.readPlan();
    const { rev } = this.session.plan!;
    this.#used = Math.min(token, rev);
    if (token <= rev) return;
    const message = `The fence of ${this.#lease.place.title} is already at token ${token}, but the pool has issued only ${rev}.`;
    throw new TenureError('FenceBlocked', message);
  }

  /** Stops the term once an operator has taken its fence. The plan says when any lane's checkpoint has been changed. */
  async #followOperators(term: LaneTerm, first: ReadonlyLatch): Promise<void> {
    const { store, emitter } = this.#lease;
    const read = () => sendRequest(this.#lease, 'readFence', (options) => store.readFence(options));
    for (let changed = first; ;) {
      await anySet(changed, term.stopped);
      if (term.stopped.isSet) return;
      changed = this.session.checkpointsChanged;
      const fence = await untilAnswered(this.context, term.stopped, read).catch((error) => {
        emitter.emit('error', error);
      });
      if (fence !== undefined && fence.attempt !== term.ownership.attempt) term.stop('operator');
    }
  }

  /** Calls the work until the term must stop. */
  async #work(term: LaneTerm, checkpoint: TermCheckpoint): Promise<void> {
    const { clock, pollMs } = this.context.cluster;
    const owned = term.asOwnedLane(checkpoint);
    const health = new Health({ ...this.#lease, healthCheck: this.program.healthCheckOf(owned) });
    void health.watch(term.stopped, () => term.stop('unhealthy'));
    while (!this.lane.hasLapsed() && !term.stopped.isSet) {
      const ended = this.#progress.begin(() => checkpoint.json);
      await this.#awaitCall(term, this.#call(term, owned));
      // Work that has returned still runs in its term, so the pause counts towards its outcome.
      await sleep(clock, pollMs, term.stopped);
      ended(term.cause !== undefined && term.cause !== 'operator');
    }
  }

  /** Calls the work once. @returns a latch that is set when it has ended */
  #call(term: LaneTerm, owned: OwnedLane): ReadonlyLatch {
    const done = new Latch();
    void (async () => this.program.work(owned))()
      .catch((cause) => {
        // `LeadershipLost` is never the reason of a lane's signal. It means that a save has failed.
        if (owned.signal.aborted && isAbortError(cause) && !isTenureError(cause, 'LeadershipLost')) return;
        term.stop('threw');
        this.#reportFailure(term, cause);
      })
      .finally(() => done.set());
    return done;
  }

  /**
   * A call that outlasts `drainMs` may only be slow, and another call would run beside it. So it is abandoned only if its
   * health check has failed.
   */
  async #awaitCall(term: LaneTerm, done: ReadonlyLatch): Promise<void> {
    const { session } = this;
    const drainMs = session.plan!.leaseMs;
    await anySet(term.stopped, done);
    await sleep(this.#lease.clock, drainMs, done, session.left);
    if (!done.isSet && !session.isClosing) {
      const isAbandoned = term.cause === 'unhealthy';
      const next = isAbandoned
        ? 'The lane continues without it, under a higher token.'
        : 'Another worker may take the lane. This one does not work on it again until the call has returned.';
      const what = `is still running ${formatDuration(drainMs)} (\`drainMs\`) after its signal aborted. ${next}`;
      this.#report('WorkOverran', term, what);
      if (isAbandoned) return;
    }
    this.#isHung = !done.isSet;
    await anySet(done);
    this.#isHung = false;
  }

  /** A lane that keeps failing reports once per heartbeat. Its last failure is always reported. */
  #reportFailure(term: LaneTerm, cause: unknown): void {
    const { clock, timings } = this.#lease;
    const { mono } = clock.now();
    if (this.#progress.isFailing && !this.lane.revoked.isSet && mono - this.#reportedAt < timings.renewMs) return;
    this.#reportedAt = mono;
    this.#report('WorkFailed', term, `failed: ${describeThrown(cause)}`, cause);
  }

  #report(code: 'WorkFailed' | 'WorkOverran', { ownership }: LaneTerm, what: string, cause?: unknown): void {
    const { cluster, pool } = this.context;
    const details = { pool, lane: this.lane.number, term: ownership.term };
    const message = `The work on ${this.#lease.place.title} ${what}`;
    cluster.emitter.emit('error', new TenureError(code, message, { cause, details }));
  }
}
