/** A try that runs as an ECS task. It outlives the call that started it, so the run record keeps others out, and not the lease. */
import type { ReadonlyLatch } from '../base/latch.js';
import type { Context } from '../candidate/context.js';
import type { JobRun } from '../names/job-run.js';
import type { Calendar } from './calendar.js';
import { trimmed, withEnd } from './run-history.js';
import type { JobContainer, RunRecord } from './run-record.js';
import type { RunReports } from './run-reports.js';
import type { RunRequests } from './run-requests.js';

/** The context that one call of the job passes to its {@link Containers}. */
export interface ContainerCall {
  readonly context: Context;
  readonly calendar: Calendar;
  readonly startingDeadlineMs?: number | undefined;
  readonly suspended?: boolean | undefined;
  readonly requests: RunRequests;
  readonly reports: RunReports;
  readonly stop: ReadonlyLatch;
}

/** Runs a job's tries as containers. */
export interface Containers {
  /** Returns the container to record together with the start of a try. */
  open(context: Context, run: JobRun): JobContainer;
  /** Takes the open try, if there is one, a step further: starts its task, stops it, or records its end. */
  advance(call: ContainerCall): Promise<void>;
}

/**
 * For how long after the start of a try its launch is repeated. A request that is signed by then arrives within the hour
 * for which ECS remembers every client token.
 */
export const LAUNCH_MS = 30 * 60_000;

/** When the time of the container is up, or that of its launch. */
export const timeoutAt = ({ run, launchedAt, timeoutMs }: JobContainer): number =>
  launchedAt === undefined ? run.startedAt! + Math.max(LAUNCH_MS, timeoutMs) : launchedAt + timeoutMs;

/** The record with a new state of its container, whose try is also in the history. */
export function withContainer(record: RunRecord, container: JobContainer): RunRecord {
  const { run } = container;
  const history = trimmed([run, ...(record.history ?? []).filter(({ term }) => term !== run.term)]);
  const next = { ...record, history, container };
  return run.outcome === 'running' ? next : withEnd(next, run);
}
