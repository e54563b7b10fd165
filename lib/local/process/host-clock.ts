/**
 * The host's monotonic clock. Unlike `performance.now()`, all processes on a host share it, so their timestamps are
 * comparable. It may pause while the host is suspended.
 */

/** Milliseconds since an arbitrary origin. */
export function hostMs(): number {
  // Bun's hrtime counts from the start of the process. The wall-clock time of that start gives processes a common origin.
  if (process.versions.bun !== undefined) return performance.timeOrigin + performance.now();
  return Number(process.hrtime.bigint()) / 1e6;
}
