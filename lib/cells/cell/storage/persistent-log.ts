/**
 * A view of the log that gets requests through a table which fails in part. A gateway needs up to three in a row to renew
 * its lease, so each is tried again by itself. While the table answers nothing at all, each is sent once.
 */
import type { CallOptions } from '../../../base/call-options.js';
import { isDenied, isTransient } from '../../../base/errors.js';
import { isThrottled } from '../../../dynamo/failure.js';
import type { LogStore } from '../../../log/store.js';
import type { CellContext } from '../context.js';
import type { Disruptions } from '../liveness/disruptions.js';
import type { SlotBody } from '../state/batch.js';

/** In leases: the wait for an answer beyond twice the usual latency, the wait between further hedges, and their end. */
const FIRST_HEDGE = 1 / 12;
const NEXT_HEDGE = 1 / 24;
const LAST_HEDGE = 3 / 2;
/**
 * That wait doubles, so that a table which stalls briefly gets few hedges, unless one has overtaken a try within this many
 * leases. The reads of a gateway that is nearly cut off are hedged as often as failed ones are repeated.
 */
const OVERTAKEN_LEASES = 5;
/** In leases: the pause after a failure, and for how long a read is repeated. */
const RETRY = 1 / 60;
const LAST_RETRY = 1 / 2;
/** Larger requests are not hedged, because their size may be why they are slow, and each try is billed. */
const MAX_HEDGED_BYTES = 4_096;
const MAX_HEDGED_SLOTS = 16;
/** The usual latency is the lowest of this many, so that a table which is slow for every request gets no hedges. */
const LATENCIES = 8;

/** The pause before a failed request is sent again, while others get through. */
export const quickRetryMs = (leaseMs: number): number => Math.ceil(RETRY * leaseMs);

export function persistentLog(
  { log, clock, timings: { leaseMs } }: Pick<CellContext, 'log' | 'clock' | 'timings'>,
  disruptions: Disruptions,
): LogStore {
  const latencies: number[] = [];
  let overtakenAt = Number.NEGATIVE_INFINITY;

  /** Resolves with the first answer. Rejects once no try is in flight or planned. */
  function persist<T>(
    send: (options: CallOptions) => Promise<T>,
    { hedges, retries }: { hedges: boolean; retries: boolean },
  ): Promise<T> {
    const startedAt = clock.now().mono;
    const access = retries ? 'read' : 'write';
    const usualMs = latencies.length === 0 ? 0 : Math.min(...latencies);
    const inFlight = new Set<AbortController>();
    let cancelNext: (() => void) | undefined;
    return new Promise((resolve, reject) => {
      const plan = (afterMs: number, lastLeases: number): boolean => {
        const isWorthwhile = disruptions.reachesTable && clock.now().mono + afterMs <= startedAt + lastLeases * leaseMs;
        cancelNext?.();
        // With a deadline of its own, a try is not hedged again by the store.
        if (isWorthwhile) cancelNext = clock.after(Math.ceil(afterMs), () => start(leaseMs));
        return isWorthwhile;
      };
      const end = () => {
        cancelNext?.();
        for (const other of inFlight) other.abort();
        inFlight.clear();
      };
      const start = (timeoutMs?: number) => {
        const one = new AbortController();
        const sentAt = clock.now().mono;
        const earlier = inFlight.size;
        inFlight.add(one);
        const doublings = sentAt - overtakenAt < OVERTAKEN_LEASES * leaseMs ? 0 : earlier;
        const hedgeAfter = earlier === 0 ? FIRST_HEDGE : NEXT_HEDGE * 2 ** doublings;
        // Reads are cheap, and any answer keeps the others from expiring this gateway's clients.
        const isUrgent = retries && disruptions.isNearlyCutOff;
        if (hedges) plan(isUrgent ? quickRetryMs(leaseMs) : hedgeAfter * leaseMs + 2 * usualMs, LAST_HEDGE);
        const onAnswer = (answer: T) => {
          if (!inFlight.delete(one)) return;
          if (hedges && latencies.push(clock.now().mono - sentAt) > LATENCIES) latencies.shift();
          if (earlier > 0 && clock.now().mono - sentAt < FIRST_HEDGE * leaseMs) overtakenAt = clock.now().mono;
          disruptions.onAnswer();
          disruptions.denials.onAllowed(access);
          end();
          resolve(answer);
        };
        const onError = (error: unknown) => {
          if (!inFlight.delete(one)) return;
          if (isDenied(error)) disruptions.denials.onDenied(access);
          if (isTransient(error) && inFlight.size > 0) return;
          if (isTransient(error) && retries && plan(quickRetryMs(leaseMs) * (isThrottled(error) ? 2 : 1), LAST_RETRY))
            return;
          end();
          reject(error);
        };
        // A signal is costly, and not every store asks for it.
        const options = {
          timeoutMs,
          get signal() {
            return one.signal;
          },
        };
        send(options).then(onAnswer, onError);
      };
      start();
    });
  }

  return {
    ring: log.ring,
    slotBytes: log.slotBytes,
    ...(log.writeUnitsPerSecond !== undefined && { writeUnitsPerSecond: log.writeUnitsPerSecond }),
    ...(log.oldSlots && { oldSlots: log.oldSlots }),
    ...(log.damage && { damage: log.damage }),
    read: (slot, options) => log.read(slot, options),
    readOn: (slot, max, { eventual = false } = {}) =>
      persist((options) => log.readOn(slot, max, Object.assign(options, { eventual })), {
        hedges: max <= MAX_HEDGED_SLOTS,
        retries: true,
      }),
    // The appender repeats a put that fails, because its followers and its pacer must know of that.
    put(slot) {
      const { bytes, forwarded = [] } = slot.body as SlotBody;
      const hedges = forwarded.reduce((sum, batch) => sum + batch.bytes, bytes) <= MAX_HEDGED_BYTES;
      return persist((options) => log.put(slot, options), { hedges, retries: false });
    },
  };
}
