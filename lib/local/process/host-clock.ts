/**
 * The host's monotonic clock. Unlike `performance.now()`, all processes on a host share it, so their timestamps are
 * comparable. It may pause while the host is suspended.
 */

/** Milliseconds since an arbitrary origin. */
export function hostMs(): number {
  return Number(process.hrtime.bigint()) / 1e6;
}
