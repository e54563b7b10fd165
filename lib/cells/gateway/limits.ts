/** The limits that hold for every protocol, and the warnings with which a gateway explains a limit that was reached. */
import { advisedForCell } from '../../base/advised-command.js';
import { type Clock, every } from '../../base/clock.js';
import { TenureError } from '../../base/errors.js';
import type { CellView } from '../cell/types.js';
import type { StateSize, Warn } from './protocol.js';

/** Every gateway writes heartbeats to the log, and reads all of it from one partition. */
export const MAX_GATEWAYS = 500;

/** While this many bytes wait for the log, a connection may pipeline only a few small writes. */
const BUSY_QUEUE_BYTES = 4 << 20;
/** About half a minute of the log's throughput. */
const FULL_QUEUE_BYTES = 32 << 20;
/** Small writes have twice the room, so that large ones cannot lock them out. */
export const SMALL_WRITE_BYTES = 4 << 10;
/** The room beyond that, which only flows with little queued can reach. */
const RESERVE_BYTES = 4 << 20;
/** What a flow may hold in a queue that has just become full: the largest write of any protocol. */
const MAX_SHARE_BYTES = 1.5 * 2 ** 20;

type Queue = Pick<CellView<unknown, unknown, unknown>, 'queuedBytes' | 'queuedBytesOf'>;

/** Whether a write should wait until the flow's earlier ones are answered. */
export const isQueueBusy = (queue: Queue, flow: unknown, bytes: number): boolean =>
  queue.queuedBytes >= BUSY_QUEUE_BYTES && queue.queuedBytesOf(flow) + bytes > SMALL_WRITE_BYTES;

/**
 * Whether a flow's write must be refused. A full queue has a dynamic threshold, like the shared buffer of a switch: a flow
 * may hold a share that shrinks with the room that is left. However many flows a client uses, it is therefore refused
 * while there is still room for those that hold less.
 */
export function isQueueFull(queue: Queue, flow: unknown, bytes: number, fullBytes = FULL_QUEUE_BYTES): boolean {
  const { queuedBytes } = queue;
  if (queuedBytes <= (bytes <= SMALL_WRITE_BYTES ? 2 : 1) * fullBytes) return false;
  const maxBytes = 2 * fullBytes + RESERVE_BYTES;
  const share = (MAX_SHARE_BYTES * (maxBytes - queuedBytes)) / (maxBytes - fullBytes);
  return queue.queuedBytesOf(flow) + bytes > share;
}

const REPEAT_MS = 60_000;

export function createWarn(clock: Clock, report: (error: TenureError) => void): Warn {
  const recent = new Map<string, { readonly atMs: number; omitted: number }>();
  return (limit, message) => {
    const atMs = clock.now().mono;
    const last = recent.get(limit);
    if (last !== undefined && atMs - last.atMs < REPEAT_MS) return void last.omitted++;
    recent.set(limit, { atMs, omitted: 0 });
    const more = last?.omitted ? ` Similar warnings omitted since the last one: ${last.omitted}.` : '';
    report(new TenureError('LimitReached', message + more, { details: { limit } }));
  };
}

/** The share of the quota above which gateways warn. */
const WARN_PERCENT = 80;
const QUOTA_CHECK_MS = 1_000;

export const quotaPercent = ({ usedBytes, quotaBytes }: StateSize): number => (100 * usedBytes) / quotaBytes;

/** Warns when the usage passes 80% of the quota, and again at each further 5%. Returns a function that stops it. */
export function watchQuota(clock: Clock, size: () => StateSize, report: (error: TenureError) => void): () => void {
  let warnAt = WARN_PERCENT;
  return every(clock, QUOTA_CHECK_MS, () => {
    const now = size();
    const percent = Math.floor(quotaPercent(now));
    if (percent < WARN_PERCENT - 5) warnAt = WARN_PERCENT;
    if (percent < warnAt) return;
    warnAt = percent - (percent % 5) + 5;
    const message =
      `The cell uses ${percent}% of its quota: ${now.usedBytes} of ${now.quotaBytes} bytes. A full cell refuses writes that add data. ` +
      `Delete data, or raise the quota with ${advisedForCell('quota')}.`;
    report(new TenureError('LimitReached', message, { details: { limit: 'quota' } }));
  });
}
