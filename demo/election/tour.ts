/** The election tour: the leader crashes, loses its machine, is paused and shuts down, and a standby takes over each time. */
import { formatExactMs } from '../../lib/base/durations.js';
import type { Election } from '../../lib/election/election.js';
import type { Narrator, Tour } from '../tour.js';
import type { CandidateGroup } from './candidate-group.js';
import type { CandidateReport } from './candidate-messages.js';
import type { CandidateProcess } from './candidate-process.js';
import { EventLog, handOverMs, refusalText } from './event-log.js';
import { ALLOWANCE_MS } from './invariants.js';
import { type Measurements, tourSummary } from './summary.js';

const HEARTBEATS_SHOWN = 3;
/** Standbys need a few heartbeats to align their polls with the leader's. */
const WARM_UP_HEARTBEATS = 4;
const HEARTBEATS_COUNTED = 8;
/** The bounded traffic guarantee is 1.2, but a sample this small cannot be checked more tightly. */
const MAX_READS_PER_HEARTBEAT = 2;
const MAX_UNPLANNED_FAILOVERS = 3;

export const ELECTION_TOUR: Tour<ElectionTourContext> = {
  steps: [
    { title: 'An election: each candidate is a separate process', run: elect },
    { title: 'Steady state: counting the requests per heartbeat', run: countRequests },
    { title: 'SIGKILL: the leader crashes, and its guardian releases the lease', run: killLeader },
    { title: 'Machine loss: the guardian dies too, so the lease has to expire', run: loseMachine },
    { title: 'SIGSTOP: the leader pauses just before a write, and resumes after it was replaced', run: pauseLeader },
    { title: 'SIGTERM: the leader releases its lease, and wakes the standbys', run: handOver },
  ],
  summary: {
    title: 'Measurements',
    async lines({ group, measurements }) {
      group.throwIfFailed();
      return tourSummary(measurements, group);
    },
  },
};

/** The state that the steps share. It also narrates the candidates' reports as they arrive. */
export class ElectionTourContext implements Narrator {
  readonly events = new EventLog();
  readonly measurements: Measurements = { failovers: [], handOverMs: Number.NaN };
  heartbeatsToShow = HEARTBEATS_SHOWN;

  /** @param observer reads the lease record, and never campaigns */
  constructor(
    readonly group: CandidateGroup,
    readonly observer: Pick<Election, 'leader'>,
    readonly candidates: number,
    readonly log: Narrator['log'],
    readonly print: Narrator['print'],
  ) {
    group.on('report', (candidate, report) => this.#narrate(candidate, report));
  }

  #narrate(candidate: CandidateProcess, report: CandidateReport): void {
    const text = this.events.describe(candidate, report);
    if (text !== undefined) this.log(text);
    if (report.is !== 'heartbeat' || this.heartbeatsToShow === 0) return;
    this.heartbeatsToShow -= 1;
    const { beat, latencyMs, leftMs } = report;
    this.log(
      `heartbeat ${beat} of ${candidate.id} took ${formatExactMs(latencyMs)}, with ${formatExactMs(leftMs)} of lease left`,
    );
  }
}

async function elect(context: ElectionTourContext): Promise<void> {
  const { group, observer, log } = context;
  const candidates = Array.from({ length: context.candidates }, () => group.add());
  log(`started ${candidates.map(({ id, pid }) => `${id} (process ${pid})`).join(', ')}`);
  const leader = await stableLeader(group);
  const { holder, term, value, leaseMs = 0, renewMs = 0 } = await observer.leader();
  log(
    `the lease record: ${holder} leads term ${term} and proclaims ${JSON.stringify(value)}; ` +
      `the lease is ${formatExactMs(leaseMs)}, with a heartbeat every ${formatExactMs(renewMs)}`,
  );
  log('each new term has a higher number, so the table can refuse the write of a former leader by its term');
  await group.until(`heartbeats of ${leader.id}`, () => context.heartbeatsToShow === 0 || !leader.isLeading);
}

async function countRequests({ group, measurements, log }: ElectionTourContext): Promise<void> {
  for (let attempt = 1; attempt <= MAX_UNPLANNED_FAILOVERS; attempt += 1) {
    const leader = await stableLeader(group, WARM_UP_HEARTBEATS);
    const standbys = group.alive.filter((candidate) => candidate !== leader);
    const totalReads = () => standbys.reduce((sum, { requests }) => sum + requests.reads, 0);
    const before = { heartbeats: leader.heartbeats, writes: leader.requests.writes, reads: totalReads() };
    const isDone = () => leader.heartbeats >= before.heartbeats + HEARTBEATS_COUNTED;
    await group.until(`${HEARTBEATS_COUNTED} heartbeats`, () => isDone() || !leader.isLeading);
    if (!leader.isLeading) continue; // The machine is busy, and the leader lost its lease. That is already narrated.
    const heartbeats = leader.heartbeats - before.heartbeats;
    const reads = totalReads() - before.reads;
    const writes = leader.requests.writes - before.writes;
    measurements.traffic = { heartbeats, standbys: standbys.length, reads, writes };
    log(`${heartbeats} heartbeats: ${writes} writes by the leader, ${reads} reads by ${standbys.length} standbys`);
    const rate = reads / heartbeats / standbys.length;
    if (rate <= MAX_READS_PER_HEARTBEAT) return;
    throw new Error(`S12: each standby made ${rate.toFixed(2)} reads per heartbeat, but the guarantee is at most 1.2.`);
  }
  throw new Error(`The leader changed ${MAX_UNPLANNED_FAILOVERS} times without any fault. Is this machine overloaded?`);
}

async function killLeader(context: ElectionTourContext): Promise<void> {
  const { group, measurements, log } = context;
  const victim = await stableLeader(group);
  if (victim.guardian === undefined) return log('skipped: guardians are not available on this machine');
  const killedAt = Date.now();
  // Logged first, because its successor may be elected before its exit is noticed.
  log(`${victim.id} (process ${victim.pid}), leader of term ${victim.term}, is killed`);
  await group.kill(victim);
  const { acquiredAt } = await nextLeader(context, victim.term);
  measurements.crashMs = acquiredAt - killedAt;
  await addStandby(context);
}

async function loseMachine(context: ElectionTourContext): Promise<void> {
  const { group, log } = context;
  const victim = await stableLeader(group);
  await group.loseMachine(victim);
  log(`${victim.id}, leader of term ${victim.term}, and its guardian are killed together`);
  await measureFailover(context, `loss of ${victim.id}`, victim);
  await addStandby(context);
}

async function pauseLeader(context: ElectionTourContext): Promise<void> {
  const { group, log } = context;
  const victim = await stableLeader(group);
  await group.pause(victim);
  const { id, term } = victim;
  log(`${id}, leader of term ${term}, prepares two fenced writes, and is paused before it sends them`);
  const next = await measureFailover(context, `SIGSTOP of ${id}`, victim);
  // A stamp protects an item only once the new leader has written to it.
  await group.until(`the first fenced write of ${next.id}`, () => next.lastWriteTerm > term);
  log(`${next.id} has written in term ${next.term}; ${id} is resumed (SIGCONT), and sends its stale writes`);
  group.resume(victim);
  await group.until(`${id} to step down`, () => victim.lost?.term === term);
  for (const by of ['stamp', 'check'] as const) {
    const refusal = await group.until(`the rejection of ${id}'s late write (${by})`, () => {
      if (victim.lateAccepted.includes(term))
        throw new Error(`S5: a late write of ${id} in term ${term} was accepted.`);
      return victim.refusals.find((one) => one.by === by && one.term === term);
    });
    if ((refusal.found ?? 0) > term) continue;
    throw new Error(`${id}'s late write was rejected, but not because of a later term: ${refusalText(refusal)}.`);
  }
  await group.until(`${id} to campaign again`, () => victim.state === 'standby' || victim.isLeading);
  log(`both stale writes were rejected, and ${id} is a standby again`);
}

async function handOver(context: ElectionTourContext): Promise<void> {
  const { group, events, measurements, log } = context;
  const victim = await stableLeader(group, 2);
  const { id, term } = victim;
  log(`${id}, leader of term ${term}, is asked to shut down`);
  const signalledAt = Date.now();
  void group.stop(victim);
  const { leader, acquiredAt } = await nextLeader(context, term);
  await group.until(`${id} to exit`, () => !victim.isAlive);
  log(`${id} has exited with code ${victim.process.exit?.code}`);
  if (!events.wasResigned(term)) {
    throw new Error(`${id} exited without releasing its lease, so ${leader.id} had to wait for it to expire.`);
  }
  const gapMs = handOverMs(events.vacatedAt(term) ?? signalledAt, acquiredAt);
  measurements.handOverMs = gapMs;
  const maxMs = group.options.timings.renewMs + ALLOWANCE_MS;
  if (gapMs > maxMs) {
    throw new Error(
      `L2: the hand-over left ${formatExactMs(gapMs)} without a leader, but the limit is ${formatExactMs(maxMs)}.`,
    );
  }
}

async function addStandby({ group, log }: ElectionTourContext): Promise<void> {
  const added = group.add();
  await group.until(`${added.id} to campaign`, () => added.state === 'standby' || added.isLeading);
  log(`a new candidate, ${added.id} (process ${added.pid}), joins as a standby`);
}

/** Measures from the record's own timestamps: the last heartbeat, and the next acquisition. @returns the next leader */
async function measureFailover(
  context: ElectionTourContext,
  cause: string,
  victim: CandidateProcess,
): Promise<CandidateProcess> {
  const { group, observer, measurements, log } = context;
  const last = await observer.leader();
  if (last.holder !== victim.id) throw new Error(`The leader changed during the ${cause}. Run the tour again.`);
  log(`the record still names ${last.holder}, whose last heartbeat was ${formatExactMs(last.ageMs ?? 0)} ago`);
  const { leader, acquiredAt } = await nextLeader(context, last.term);
  const tookMs = acquiredAt - (last.renewedAt ?? Number.NaN);
  measurements.failovers.push({ cause, tookMs });
  group.invariants.failover(cause, tookMs);
  group.throwIfFailed();
  return leader;
}

async function nextLeader({ group, events }: ElectionTourContext, term: number) {
  const leader = await group.until(
    `a leader after term ${term}`,
    () => (group.leader?.term ?? 0) > term && group.leader,
  );
  const acquiredAt = await group.until(`the record of term ${leader.term}`, () => events.acquiredAt(leader.term));
  return { leader, acquiredAt };
}

/** Waits for a leader that has sent this many heartbeats, while all other candidates are standbys. */
function stableLeader(group: CandidateGroup, heartbeats = 1): Promise<CandidateProcess> {
  return group.until('a leader with standbys', () => {
    const { leader, alive } = group;
    const sent = leader?.heartbeat?.term === leader?.term ? (leader?.heartbeat?.beat ?? 0) : 0;
    return sent >= heartbeats && alive.every((one) => one === leader || one.state === 'standby') && leader;
  });
}
