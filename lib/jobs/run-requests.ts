/** The reads and writes of the run record. Transient failures are emitted as `error`, and retried. */
import { isTenureError, isTransient } from '../base/errors.js';
import { anySet, Latch, type ReadonlyLatch } from '../base/latch.js';
import { retry } from '../base/retry.js';
import type { Context } from '../candidate/context.js';
import { OutageWarning } from '../candidate/outage-warning.js';
import { sendRequest } from '../candidate/request.js';
import { unparkedIfResumed, withChanges } from './parked-requests.js';
import { NO_RUN, type RunRecord, type RunStore, withoutTry } from './run-record.js';

/** The result of a read. */
export interface Found {
  /** The record as it is stored, for the condition of the next write. */
  readonly stored: RunRecord | undefined;
  /** The record as decisions must see it. */
  readonly last: RunRecord;
}

/** Each method resolves with undefined if `until` is set before a request succeeds. */
export class RunRequests {
  /** For each of this call's writes that announced a start which never happened, the record before. Such a write may land late. */
  readonly #unstarted = new Map<string, RunRecord>();
  #isFailing = false;
  /** When a request last succeeded after a failure, on the monotonic clock. */
  #recoveredAt = Number.NEGATIVE_INFINITY;

  /** @param onRead gets each record that is read, and that of a try that starts, since nothing is read during a try */
  constructor(
    private readonly context: Context,
    private readonly store: RunStore,
    private readonly onRead?: (record: RunRecord) => void,
  ) {}

  /** @param isAwaited whether anybody still waits for the read. Only then is a failure reported */
  read(until: ReadonlyLatch, isAwaited?: () => boolean): Promise<Found | undefined> {
    const request = async (): Promise<Found> => {
      const stored = await sendRequest(this.context, 'readRun', (options) => this.store.read(options));
      if (stored !== undefined) this.onRead?.(stored);
      const before = stored && this.#unstarted.get(stored.mark);
      return { stored, last: unparkedIfResumed(before ? withoutTry(stored, before) : (stored ?? NO_RUN)) };
    };
    return this.retried(until, request, isAwaited);
  }

  /**
   * Records the start of a try, which does not count for this call until {@link confirm}.
   * @returns the new record, if it is known to be stored
   */
  announce({ stored, last }: Found, next: RunRecord, until: ReadonlyLatch): Promise<RunRecord | undefined> {
    const mark = this.context.random.id();
    this.#unstarted.set(mark, last);
    return this.#replace(stored, { ...next, mark }, until);
  }

  confirm(started: RunRecord): void {
    this.#unstarted.delete(started.mark);
    this.onRead?.(started);
  }

  /** For how much longer a host that the same outage has kept from recording its try's end may need to repeat that write. */
  get recoveryLeftMs(): number {
    const { clock, timings } = this.context;
    return this.#recoveredAt + timings.requestTimeoutMs + timings.renewMs - clock.now().mono;
  }

  /**
   * Records the end of a try. If that fails, the try looks like a crash to other hosts.
   * @param stop the write is repeated for one lease, and then until this is set. It is conditional, so it needs no lease
   */
  async finish(seen: RunRecord, next: RunRecord, stop?: ReadonlyLatch): Promise<RunRecord | undefined> {
    const { clock, timings, emitter, random } = this.context;
    const deadline = new Latch();
    let cancel = clock.after(timings.leaseMs, () => {
      if (stop === undefined) deadline.set();
      else cancel = stop.onceSet(() => deadline.set());
    });
    const writing = this.#replace(seen, { ...next, mark: random.id() }, deadline).catch(
      (error) => void emitter.emit('error', error),
    );
    // A request that hangs must not hold up a shutdown.
    const givenUp = stop === undefined ? writing : anySet(deadline).then(() => undefined);
    return Promise.race([writing, givenUp]).finally(() => cancel());
  }

  /** Changes members that need no lease. Resolves with the new record, or undefined if another version has come first. */
  amend({ stored }: Found, changes: Partial<RunRecord>, until: ReadonlyLatch): Promise<RunRecord | undefined> {
    const next = withChanges(stored ?? { ...NO_RUN, mark: this.context.random.id() }, changes);
    return this.#replace(stored, next, until);
  }

  async retried<T>(stop: ReadonlyLatch, request: () => Promise<T>, isAwaited = () => true): Promise<T | undefined> {
    const { clock, emitter, timings } = this.context;
    const outage = new OutageWarning(this.context);
    const shouldRetry = (error: unknown) => {
      if (!isTenureError(error) || !isTransient(error)) throw error;
      this.#isFailing = true;
      if (!isAwaited()) return false;
      emitter.emit('error', error);
      outage.onFailure(error);
      return true;
    };
    const send = async () => {
      const result = await request();
      outage.onSuccess();
      if (this.#isFailing) this.#recoveredAt = clock.now().mono;
      this.#isFailing = false;
      return result;
    };
    return retry(this.context, send, { maxDelayMs: timings.renewMs, shouldRetry, stop });
  }

  /** A refusal that shows a new nonce of `next` means that an earlier reply was lost. */
  async #replace(seen: RunRecord | undefined, next: RunRecord, until: ReadonlyLatch): Promise<RunRecord | undefined> {
    const send = () => sendRequest(this.context, 'recordRun', (options) => this.store.replace(seen, next, options));
    const reply = await this.retried(until, send);
    const isOwn = reply?.record?.mark === next.mark && (reply.applied || next.mark !== seen?.mark);
    return isOwn ? reply.record : undefined;
  }
}
