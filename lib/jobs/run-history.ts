/** The list of a job's last runs. */

import type { JobRun } from '../names/job-run.js';
import type { RunRecord } from './run-record.js';

const MAX_RUNS = 10;
/** Keeps the item within one read unit. */
const MAX_BYTES = 3_000;

/** The last runs, newest first, including a try that a host of release 0.4 has recorded, and firings that were late. */
export function runsOf(record: RunRecord): readonly JobRun[] {
  const { history = [], missed, periodAt, tries, state, term } = record;
  let runs = history;
  if (tries > 0 && history.every((run) => (run.term ?? 0) < term)) {
    const outcome = state === 'started' ? 'running' : state === 'done' ? 'done' : 'failed';
    runs = [{ periodAt, outcome, try: tries, term }, ...asCrashed(history)];
  }
  return missed !== undefined && isUnlisted(missed, record) ? [missed, ...runs] : runs;
}

/** Whether the record's `missed` is newer than all that its history lists. */
const isUnlisted = (missed: JobRun, { periodAt, history = [] }: RunRecord): boolean =>
  missed.periodAt > periodAt && history.every((run) => run.outcome !== 'missed' || run.periodAt < missed.periodAt);

/** The record's next `missed`, which also counts the firings of the one that it replaces. */
export function withEarlierMissed(missed: JobRun, last: RunRecord): JobRun {
  const earlier = last.missed && isUnlisted(last.missed, last) ? (last.missed.count ?? 1) : 0;
  return { ...missed, count: earlier + missed.count! };
}

/** The newest runs, between which none was dropped. Undefined if the history has dropped nothing. */
function withoutGaps({ history = [] }: RunRecord): readonly JobRun[] | undefined {
  if (history.length < MAX_RUNS && Buffer.byteLength(JSON.stringify(history)) < MAX_BYTES / 2) return undefined;
  // The oldest two may be a success and a failure that `trimmed()` has kept across a gap.
  return history.slice(0, Math.max(1, history.length - 2));
}

/** Each firing from this time on that has started is in the history, or is the record's latest. */
export function completeSince(record: RunRecord): number {
  const regular = withoutGaps(record)?.filter(({ requested, outcome }) => !requested && outcome !== 'missed');
  return regular === undefined ? 0 : Math.min(record.periodAt, ...regular.map((run) => run.periodAt));
}

/** Whether the history has every run from `term` on. */
export const reachesBackTo = (record: RunRecord, term: number): boolean =>
  withoutGaps(record)?.some((run) => run.term !== undefined && run.term <= term) ?? true;

/** The try that has not recorded its end. */
export const unfinishedRun = (record: RunRecord): JobRun | undefined =>
  runsOf(record).find(({ outcome }) => outcome === 'running');

/** The ended run that decides the job's health. Redoing an earlier firing does not make up for a failure of the latest. */
export function decisiveRun(runs: readonly JobRun[]): JobRun | undefined {
  const ended = runs.filter(({ outcome }) => outcome !== 'running');
  const [last] = ended;
  if (last?.outcome !== 'done' || last.requestedAt === undefined) return last;
  const latestAt = ended.find(({ requested }) => !requested)?.periodAt ?? 0;
  return ended.find(({ periodAt }) => periodAt >= latestAt);
}

/** Whether the job is unhealthy if this is its decisive run. */
export const isOpenFailure = (run: JobRun | undefined): boolean =>
  run !== undefined && run.outcome !== 'done' && !run.dismissed;

/** The record with the end of `run`. A requested run changes the state only by completing the latest firing. */
export function withEnd(record: RunRecord, run: JobRun): RunRecord {
  const history = trimmed((record.history ?? []).map((other) => (other.term === run.term ? run : other)));
  const isDone = run.outcome === 'done';
  const decides = run.periodAt === record.periodAt && (isDone || !run.requested);
  return { ...record, history, state: decides ? (isDone ? 'done' : 'failed') : record.state };
}

/** The runs as the holder of a later term knows them. */
export const asCrashed = (runs: readonly JobRun[]): JobRun[] =>
  runs.map((run) => (run.outcome === 'running' ? { ...run, outcome: 'crashed' } : run));

/** Drops the oldest runs, but keeps the latest success and the latest failure, however old. */
export function trimmed(runs: readonly JobRun[]): JobRun[] {
  const ended = runs.filter(({ outcome }) => outcome !== 'running');
  const success = ended.find(({ outcome }) => outcome === 'done');
  const failure = ended.find(({ outcome }) => outcome !== 'done');
  const kept = [...runs];
  for (let index = kept.length - 1; index > 0; index -= 1) {
    if (kept.length <= MAX_RUNS && Buffer.byteLength(JSON.stringify(kept)) <= MAX_BYTES) break;
    if (kept[index] !== success && kept[index] !== failure) kept.splice(index, 1);
  }
  return kept;
}
