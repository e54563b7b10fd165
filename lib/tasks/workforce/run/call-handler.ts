/** Calls a task's handler, tells it when to stop, and reports how the call has ended. It previews the outcome only for the hooks. */
import { firstOf, Latch, type ReadonlyLatch } from '../../../base/latch.js';
import type { PoolContext } from '../pool/context.js';
import { postponedMs, ReleaseTask } from '../pool/handler-errors.js';
import { aroundHandler } from '../pool/instrumentation.js';
import { workSignal } from '../pool/work-signal.js';
import type { TaskFence } from '../store/task-fence.js';
import { type Parent, parents } from '../submit/parent-wait.js';
import { Finished, type Handler, type Task } from './handler.js';
import { type CallEnding, outcomeOf, type TryFacts } from './outcome.js';
import { progressReporter } from './progress.js';
import type { RunningClaim } from './running-claim.js';

/** How a worker calls its handler. */
export interface HandlerOptions {
  readonly handler: Handler;
  readonly timeoutMs: number | undefined;
  /** Set when a closing worker waits no longer for its handlers. */
  readonly abandoned: ReadonlyLatch;
  /** Lets other suspects start, if this task has kept them waiting; see `suspects.ts`. */
  readonly isolationOver: Latch;
}

export interface HandlerCall extends HandlerOptions {
  readonly context: PoolContext;
  readonly claim: RunningClaim;
  readonly fence: TaskFence;
  /** Aborts the handler's signal. The call sets it when the handler must stop, or has failed. */
  readonly mustStop: Latch;
  /** The call sets it when the handler has returned, has thrown or is no longer awaited. */
  readonly returned: Latch;
  /** Called just before the handler. */
  readonly onStart: () => void;
}

export async function callHandler(call: HandlerCall): Promise<TryFacts & { readonly durationMs: number }> {
  const { context, claim, fence, mustStop, returned } = call;
  const { clock } = context.cluster;
  const startedAt = clock.now().mono;
  const limit = new CallLimit(call, startedAt);
  claim.over.onceSet(() => mustStop.set());
  const { task, hasReadSignal } = taskOf(call, limit);
  const parent = parentOf(call);
  const transaction = (): TryFacts['transaction'] => (fence.completes ? 'unread' : 'none');

  const factsOf = (ending: CallEnding): TryFacts => ({
    ending,
    hadToStop: claim.over.isSet,
    hasReadSignal: hasReadSignal(),
    wasInterrupted: parent.isInterrupted,
    transaction: transaction(),
  });
  const run = async (): Promise<TryFacts> =>
    await invoke(call, parent, task, limit).then(
      (value) => factsOf(endingOf(value, limit)),
      async (error: unknown) => factsOf({ is: 'threw', error }),
    );

  call.onStart();
  const facts = await aroundHandler(context.fullName, task, run, (facts) => throwUnlessDone(claim, facts));
  const durationMs = clock.now().mono - startedAt;
  returned.set();
  // A try that has failed stops too, or its other branches would work beside the next try. A postponement is no failure:
  // its handler may have started work that the next start looks for.
  if (facts.ending.is === 'threw' && postponedMs(facts.ending.error) === undefined) mustStop.set();
  // A branch that the handler has not awaited may have used the fence meanwhile.
  return { ...facts, transaction: transaction(), durationMs };
}

/** Settles as the handler does, or resolves when the limit is reached. */
function invoke({ claim, handler }: HandlerCall, parent: Parent, task: Task, limit: CallLimit): Promise<unknown> {
  return new Promise((resolve, reject) => {
    limit.reached.onceSet(() => resolve(undefined));
    const stopTiming = claim.startTiming();
    try {
      Promise.resolve(parents.run(parent, handler, task)).then(resolve, reject);
    } finally {
      stopTiming();
    }
  });
}

/** Ends the wait for a handler, after its timeout or when its worker abandons it. */
class CallLimit {
  readonly reached = new Latch();
  /** Set if the timeout came before any other reason to stop. */
  timeout: Error | undefined;
  readonly #timeoutMs: number;

  constructor(
    private readonly call: HandlerCall,
    private readonly startedAt: number,
  ) {
    const { context, claim, returned, abandoned, timeoutMs = Number.POSITIVE_INFINITY } = call;
    this.#timeoutMs = timeoutMs;
    this.reached.onceSet(() => claim.over.set());
    returned.onceSet(abandoned.onceSet(() => this.reached.set()));
    if (Number.isFinite(timeoutMs)) returned.onceSet(context.cluster.clock.after(timeoutMs, () => this.#timeOut()));
  }

  /** Notices that the lease or the timeout has ended, although a blocked event loop has run no timer. */
  checkClock(): void {
    const { context, claim, returned } = this.call;
    claim.checkClock();
    if (!returned.isSet && context.cluster.clock.now().mono - this.startedAt >= this.#timeoutMs) this.#timeOut();
  }

  #timeOut(): void {
    const { claim } = this.call;
    claim.checkClock(); // another task may have blocked the event loop meanwhile
    if (!claim.over.isSet) {
      this.timeout = new Error(`The handler took longer than ${this.#timeoutMs} ms.`);
      claim.judgeAt(claim.leaseEnded); // it can still block its worker before the failed try is stored
    }
    this.reached.set();
  }
}

function endingOf(value: unknown, { timeout, reached }: CallLimit): CallEnding {
  if (timeout !== undefined) return { is: 'timed out', error: timeout };
  if (value instanceof Finished) return { is: 'program completed', value: value.value };
  return reached.isSet ? { is: 'abandoned' } : { is: 'returned', value };
}

/** The handler's argument, which notes whether the handler has had a way to know that it must stop. */
function taskOf(call: HandlerCall, limit: CallLimit): { task: Task; hasReadSignal: () => boolean } {
  const { context, claim, fence, mustStop, returned } = call;
  const { key, payload, tries, traceparent, tracestate } = claim.task;
  const checkClock = () => limit.checkClock();
  let signal = workSignal(mustStop, checkClock, () => limit.timeout);
  let hasReadSignal = false;
  const task: Task = {
    key,
    payload: JSON.parse(payload),
    payloadJson: payload,
    tries,
    traceparent,
    tracestate,
    fence,
    get signal() {
      hasReadSignal = true;
      return signal();
    },
    set signal(value) {
      signal = () => value;
    },
    remainingMs() {
      const ms = mustStop.isSet ? 0 : claim.remainingMs();
      hasReadSignal ||= ms === 0;
      return ms;
    },
    progress: progressReporter(context, claim.task, fence, firstOf(returned, claim.over)),
  };
  return { task, hasReadSignal: () => hasReadSignal };
}

/** The handler, as the tasks that it awaits see it. */
const parentOf = ({ context, claim, returned, isolationOver }: HandlerCall): Parent => ({
  worker: claim.task.worker,
  revoked: claim.revoked,
  over: claim.over,
  returned,
  awaitsTask: isolationOver,
  noteWait: context.awaited.recorderOf(claim.task),
  startTiming: () => claim.startTiming(),
  isInterrupted: false,
});

/**
 * Metrics and traces count a try when its call ends, before its transaction is read. They do not tell one kind of release from
 * another, so no loss matters.
 */
function throwUnlessDone({ task }: RunningClaim, facts: TryFacts): void {
  const outcome = outcomeOf(task, facts, undefined);
  if ('error' in outcome) throw outcome.error;
  if (outcome.do === 'release') throw new ReleaseTask();
}
