/**
 * Acquires leadership for an HTTP client. Expiry is observed by the client (`seen`), by this request (`waitMs`), or by
 * both in sequence, and never inferred from a wall clock.
 *
 * Acquiring grants no lease: the lease starts with the client's first heartbeat. So it does not matter when or how
 * often an acquire was sent, or how long the server waited.
 */

import { type Instant, sleep } from '../../base/clock.js';
import { firstOf, Latch, type ReadonlyLatch } from '../../base/latch.js';
import { systemRandom } from '../../base/random.js';
import { Acquisition } from '../../election/campaign/acquisition.js';
import { HoldOff } from '../../election/campaign/hold-off.js';
import { type Context, contextOf } from '../../election/context.js';
import { planTakeover } from '../../election/takeover-plan.js';
import { showsOwnAcquisition } from '../../lease/outcome.js';
import { type LeaseRecord, versionKey } from '../../lease/record.js';
import type { LeaseStore } from '../../lease/store.js';
import { waitMs } from '../../lease/timing.js';
import { lost, writeAsHolder } from './holder-requests.js';
import { versionOf } from './leader-response.js';
import { Problem } from './problem.js';
import type { RequestOf, ResponseOf } from './routes.js';
import type { ApiTable } from './table.js';

/** The client's own observation of an unchanged version. */
type Seen = NonNullable<RequestOf<'Acquire'>['seen']>;

/** The result of one try. */
type TryResult =
  | { readonly taken: LeaseRecord }
  | { readonly record: LeaseRecord | undefined; readonly retryAfterMs: number };

/**
 * @param gone set when the response is no longer wanted; a term that is won after that is resigned
 * @returns undefined if `gone` was set
 * @throws Problem `Held`, `AttemptUsed` or `LeadershipLost`; TenureError `BadOption`, or `RequestFailed`, which can be
 * retried
 */
export async function acquire(
  table: ApiTable,
  election: string,
  request: RequestOf<'Acquire'>,
  gone: ReadonlyLatch,
): Promise<ResponseOf<'Acquired'> | undefined> {
  return new HttpAcquisition(table, election, request).win(gone);
}

class HttpAcquisition {
  readonly #context: Context;
  readonly #store: LeaseStore;

  constructor(
    private readonly table: ApiTable,
    private readonly election: string,
    private readonly request: RequestOf<'Acquire'>,
  ) {
    this.#store = table.store(election);
    const { id, attempt, leaseMs, renewMs, value } = request;
    const { tableName, client, drift } = table;
    // Every write uses the client's owner token. There is no priority, and so no challenge, which would need its own
    // token.
    const chance = { unit: systemRandom.unit, id: () => attempt };
    const options = { name: election, tableName, client, drift, id, leaseMs, renewMs, value };
    this.#context = contextOf(options, { chance });
  }

  async win(gone: ReadonlyLatch): Promise<ResponseOf<'Acquired'> | undefined> {
    const taken = await this.#take(gone);
    if (taken === undefined) return undefined;
    const entered = await this.#raiseFence(taken);
    if (!gone.isSet) return entered;
    await this.#resign(taken);
    return undefined;
  }

  /** Returns the record that names this candidate as holder. */
  async #take(gone: ReadonlyLatch): Promise<LeaseRecord | undefined> {
    const { waitMs: maxWaitMs = 0, seen } = this.request;
    const startedAt = this.table.clock.now();
    const first = await this.#tryOnce(seen);
    if ('taken' in first) return first.taken;
    if (maxWaitMs === 0) throw this.#held(first);
    // Counting the client's observation, the version may expire sooner than this request alone could establish.
    const dueMs = seen?.version === versionOf(first.record) ? first.retryAfterMs : maxWaitMs;
    const taken = await this.#campaign(Math.min(maxWaitMs, dueMs), gone);
    if (taken !== undefined || gone.isSet) return taken;
    const last = await this.#tryOnce(seen && { ...seen, unchangedMs: seen.unchangedMs + this.#since(startedAt) });
    if ('taken' in last) return last.taken;
    throw this.#held(last);
  }

  /** Reads the record, and tries one write if the lease is available. */
  async #tryOnce(seen: Seen | undefined): Promise<TryResult> {
    const { table } = this;
    const { id, attempt } = this.request;
    const record = await this.#read();
    if (showsOwnAcquisition(record, id, attempt)) return { taken: record! };
    if (record?.attempt === attempt) throw this.#used(record);
    const now = table.clock.now();
    const verdict = this.#plan(record, seen, now);
    if (verdict.do === 'wait') return { record, retryAfterMs: verdict.until - now.mono };
    // Wait for the stagger delay and read again, so that candidates do not all write at once.
    await sleep(table.clock, verdict.delayMs);
    const again = await this.#read();
    if (versionKey(again) !== versionKey(record)) {
      return showsOwnAcquisition(again, id, attempt) ? { taken: again! } : { record: again, retryAfterMs: 0 };
    }
    return this.#write(again);
  }

  async #read(): Promise<LeaseRecord | undefined> {
    return this.table.send((o) => this.#store.read(o));
  }

  #plan(record: LeaseRecord | undefined, seen: Seen | undefined, now: Instant) {
    const { id, priority, staggerMs, chance } = this.#context;
    const unchangedMs = seen?.version === versionOf(record) ? seen.unchangedMs : 0;
    const since = { mono: now.mono - unchangedMs, wall: now.wall - unchangedMs };
    const me = { id, priority, staggerMs, position: undefined, drift: this.table.drift, holdOffUntil: 0 };
    return planTakeover(record, since, now, me, chance.unit());
  }

  async #write(seen: LeaseRecord | undefined): Promise<TryResult> {
    const { table } = this;
    const { id, attempt } = this.request;
    const { timings, priority, value } = this.#context;
    const fence = await table.send((o) => this.#store.readFence(o));
    const tenancy = { term: Math.max(seen?.term ?? 0, fence?.term ?? 0) + 1, attempt, holder: id };
    const declare = { leaseMs: timings.leaseMs, renewMs: timings.renewMs, priority, value };
    const at = table.at();
    const { applied, record } = await table.send((o) =>
      seen === undefined
        ? this.#store.create({ office: tenancy, declare, at }, o)
        : this.#store.acquire({ seen, office: tenancy, declare, at }, o),
    );
    if (record !== undefined && (applied || showsOwnAcquisition(record, id, attempt))) return { taken: record };
    return { record, retryAfterMs: record === undefined ? 0 : waitMs(record.leaseMs, table.drift) };
  }

  /**
   * Campaigns like any standby: polls at the leader's heartbeat period, and times expiry on this host's monotonic
   * clock.
   */
  async #campaign(maxWaitMs: number, gone: ReadonlyLatch): Promise<LeaseRecord | undefined> {
    const { clock } = this.table;
    const timedOut = new Latch();
    const cancel = clock.after(maxWaitMs, () => timedOut.set());
    const stop = firstOf(gone, timedOut);
    try {
      const holdOff = new HoldOff(clock, this.#context.timings.leaseMs);
      const acquisition = new Acquisition(
        this.#context,
        undefined,
        holdOff,
        () => {},
        () => {},
      );
      const fence = await this.table.send((o) => this.#store.readFence(o));
      acquisition.fenceSeenAt(fence?.term ?? 0);
      return (await acquisition.win({ stop, keepTrying: true }))?.record;
    } finally {
      cancel();
      stop.release();
    }
  }

  /** Raises the fence before the client learns of its term ("no late write"). */
  async #raiseFence(record: LeaseRecord): Promise<ResponseOf<'Acquired'>> {
    const { id, attempt } = this.request;
    const { term, beat, leaseMs, renewMs } = record;
    const { applied, record: fence } = await this.table.send((o) =>
      this.#store.raise({ term, attempt, mark: attempt }, o),
    );
    if (!applied && !(fence?.term === term && fence.attempt === attempt)) {
      // The record was restored or edited, or a later leader exists, so this term is unusable.
      await this.#resign(record, id);
      throw lost(this.table, this.election, { term, attempt, holder: id }, 'superseded', await this.#read());
    }
    return { election: this.election, id, term, attempt, beat, leaseMs, renewMs };
  }

  /** Resigns a term that no client will use, so that standbys need not wait for it to expire. */
  async #resign({ term, beat }: LeaseRecord, successor?: string): Promise<void> {
    const { table, request } = this;
    const tenancy = { term, attempt: request.attempt, holder: request.id };
    const write = { office: tenancy, beat: beat + 1, at: table.at(), successor };
    await writeAsHolder(table, write, (marked, o) => this.#store.resign(marked, o));
  }

  #since(startedAt: Instant): number {
    return Math.floor(this.table.clock.now().mono - startedAt.mono);
  }

  #held({ record, retryAfterMs }: { record: LeaseRecord | undefined; retryAfterMs: number }): Problem {
    const { table, election } = this;
    const leads =
      record?.holder === undefined ? 'is not yet available to this candidate' : `is held by ${record.holder}`;
    const detail =
      `Election "${election}" ${leads}, term ${record?.term ?? 0}. Retry with \`waitMs\` to let the server ` +
      `wait, or with \`seen\` once this version has been unchanged for \`takeoverMs\` on your monotonic clock.`;
    const extensions = { retryAfterMs: Math.max(0, Math.ceil(retryAfterMs)), office: table.state(election, record) };
    return new Problem(409, 'Held', detail, extensions);
  }

  #used(record: LeaseRecord): Problem {
    const detail =
      `This \`attempt\` already won term ${record.term} of election "${this.election}", and an ended term ` +
      `cannot be resumed. Acquire with a new \`attempt\`.`;
    return new Problem(409, 'AttemptUsed', detail, { office: this.table.state(this.election, record) });
  }
}
