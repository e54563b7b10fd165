/**
 * Runs a lane's work in a test world. The real `LaneRunner` calls the work. An election replaces the membership, the
 * assigner and the plan: its leader is assigned every lane, for as long as its lease lasts.
 */
import { firstOf, Latch } from '../base/latch.js';
import { Limiter } from '../base/limiter.js';
import { checkHandler, checkInteger, checkKeys } from '../base/option-checks.js';
import type { Leadership } from '../candidate/term/leadership.js';
import type { Election } from '../election/election.js';
import { type HealthCheck, resolveHealthCheck } from '../election/options.js';
import type { JobContext } from '../jobs/context.js';
import type { LeaseKeys } from '../lease/key.js';
import type { LeaseStore } from '../lease/store.js';
import { HeldLane } from '../tasks/workforce/lanes/held-lane.js';
import { type LaneProgram, LaneRunner } from '../tasks/workforce/lanes/lane-runner.js';
import type { LaneCheck, LaneWork, OwnOptions } from '../tasks/workforce/lanes/owned-lane.js';
import type { WorkerSession } from '../tasks/workforce/lanes/session.js';
import { MAX_LANES } from '../tasks/workforce/lanes/settings.js';
import type { PoolContext } from '../tasks/workforce/pool/context.js';
import type { LanePlan } from '../tasks/workforce/store/plan.js';

/** A cluster's default. */
const POLL_MS = 1_000;

/** The options of a test candidate's `own()`: those of the real one, and the pool's number of lanes. */
export interface TestOwnOptions extends OwnOptions {
  /** The number of lanes, 1 to 1,024. Give each candidate the same. Default 1. */
  readonly lanes?: number | undefined;
}

/** One candidate's access to the state that all owners share. */
export interface LaneTable {
  /** The store of a lane's fence and checkpoint. */
  storeAt(place: LeaseKeys): LeaseStore;
  /** Raises the plan's revision, and returns it. */
  nextRevision(): number;
}

export function ownLanes(election: Election, table: LaneTable, work: LaneWork, options: TestOwnOptions): Promise<void> {
  checkKeys('own()', options, ['lanes', 'healthCheck']);
  checkHandler('The work', 'a function', work);
  const count = checkInteger('lanes', options.lanes ?? 1, 1, MAX_LANES);
  const context = election.internals.jobContext;
  const health = resolveHealthCheck(options.healthCheck as HealthCheck | undefined, context.timings);
  const program: LaneProgram = {
    work,
    healthCheckOf: (lane) => health && { ...health, check: (signal) => (health.check as LaneCheck)(signal, lane) },
  };
  const pool = poolOn(context, table);
  return election.run(async (leadership) => {
    const session = sessionOf(context, leadership, table, count);
    const deposed = firstOf(leadership.signal);
    const host = { clock: context.clock, stepDownMs: 0, stopped: () => {} };
    const running = session.plan!.lanes.map(async ({ token }, number) => {
      const lane = new HeldLane(number, token, context.clock.now(), host, () => leadership.remainingMs());
      deposed.onceSet(() => lane.revoked.set());
      await lane.work(() => new LaneRunner(pool, lane, session, program).run());
      lane.end();
    });
    await Promise.all(running).finally(deposed.release);
  });
}

/** The parts of a pool that a lane's runner uses. */
function poolOn({ election, tableName, timings, clock, random, emitter }: JobContext, table: LaneTable): PoolContext {
  const cluster = { name: 'test', tableName, timings, clock, random, emitter, pollMs: POLL_MS, leaseAt: table.storeAt };
  return { cluster, pool: election, laneLimiter: new Limiter() } as unknown as PoolContext;
}

/** The parts of a worker's session that a lane's runner uses, with a plan that has just assigned it every lane. */
function sessionOf(
  { id, drainMs }: JobContext,
  leadership: Leadership,
  table: LaneTable,
  count: number,
): WorkerSession {
  const token = table.nextRevision();
  const lanes = Array.from({ length: count }, () => ({ owner: id, token }));
  const plan = { rev: token, term: leadership.term, leaseMs: drainMs, table: 'in-memory', lanes, expiring: false };
  const session: Partial<WorkerSession> = {
    name: id,
    plan,
    checkpointsChanged: new Latch(),
    left: new AbortController().signal,
    isClosing: false,
    readPlan: async (): Promise<LanePlan> => plan,
    async raiseTokenAbove(): Promise<void> {
      // A former owner must not get a token above its successor's.
      if (leadership.remainingMs() > 0) plan.rev = table.nextRevision();
    },
  };
  return session as WorkerSession;
}
