/** Checks that the lease API replaces a dead leader, and only once its lease has run out. */
import { type Caller, Candidate } from '../../lease-api/caller.js';
import type { Report } from '../../report.js';
import { ELECTION, WISHES } from '../../scenarios/lease-api.js';

export async function takeover(report: Report, worker: Caller, dead: Candidate): Promise<void> {
  const sentAt = performance.now();
  const { holdMs } = (await dead.heartbeat()).body;
  const { status, body } = await new Candidate(worker, ELECTION, 'c').acquire({ ...WISHES, waitMs: 25_000 });
  const tookMs = performance.now() - sentAt;
  const early = 'it does not lead before that lease has run out';
  if (report.equal('c takes over from a dead leader, in a long poll', [status, body.term], [200, dead.term + 1])) {
    report.check(early, tookMs >= Number(holdMs), { tookMs, holdMs });
  } else report.unchecked(early, 'it has not taken over');
}
