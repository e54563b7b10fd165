/**
 * The settings that a host keeps in the record. During a deployment, old and new hosts overwrite each other's, so that
 * the record ends up with those of the hosts which remain. No firing of either may be lost meanwhile.
 *
 * A rollback to a schedule within two minutes looks like a disagreement, so that schedule's firings in between run
 * late, or are listed. A suspension can look like one too. Its firings are then listed, and one from its last two
 * minutes may run late. That happens directly after hosts have disagreed on `suspended` for five minutes. For
 * `runDue()` and functions, it also happens if the suspension lasts less than two minutes, or is the third without two
 * undisturbed minutes in between.
 */
import { type Calendar, isSameSchedule } from './calendar.js';
import { newSchedule, OVERDUE_MS, plausible, recordedAs } from './due.js';
import { DOUBT_SUSPENSION, END_SUSPENSION, OVERRULE_SUSPENSION } from './job-control.js';
import type { Job } from './job-options.js';
import type { RecordedSchedule, RivalSchedule, RunRecord, UnfinishedList } from './run-record.js';
import { toStore, withPassedOver } from './unfinished.js';

/** Hosts that disagree for less than this are in an ordinary deployment. */
const DISPUTE_MS = 300_000;
const MAX_RIVALS = 3;

/** The settings that one `Election` remembers between its calls. */
export class KeptSettings {
  /** With the `since` that it had when this host first saw it. It must not start anew after each replacement. */
  schedule: RecordedSchedule | undefined;
  /** The first call without `suspended`, in epoch ms. */
  #activeAt: number | undefined;
  /** The record has accounted for this host's firings up to this time. */
  #accountedUntil: number | undefined;
  /** Whether the record has had another schedule since then. */
  #wasReplaced = false;
  /** Set from the first write that has replaced the settings of other hosts. */
  #dispute: { readonly since: number; readonly at: number; readonly isReported: boolean } | undefined;

  /** Call it at the start of each call. */
  begin({ suspended }: Job, wall: number): void {
    this.#activeAt = suspended ? undefined : (this.#activeAt ?? wall);
  }

  see(last: RunRecord, calendar: Calendar, wall: number): void {
    this.#wasReplaced ||= recordedAs(last, calendar, wall) === undefined;
  }

  /** The changes with which a host without `suspended` removes a suspension, or notes that none has come back. */
  endOfSuspension(last: RunRecord, { rejects: isOneCall }: Job, wall: number): Partial<RunRecord> | undefined {
    const { pausedAt = 0, pausedBy, overruled } = last;
    if (pausedBy === undefined) {
      const hasEnded = overruled !== undefined && wall - overruled.until > OVERDUE_MS;
      return hasEnded ? { overruled: undefined } : undefined;
    }
    // A new process of `runDue()` may replace one that has only just polled, as the cold starts of a function do.
    const wasActive = pausedAt > (this.#activeAt ?? 0) - (isOneCall ? OVERDUE_MS : 0);
    // A server sees a suspension come back at once. A caller of `runDue()` may look only once an hour.
    const series = isOneCall || pausedAt - (overruled?.until ?? 0) <= OVERDUE_MS ? overruled : undefined;
    // Beside a host that stays suspended, a suspension may only mean that the other hosts were busy or restarting.
    const isStanding = series !== undefined && series.until - series.from >= DISPUTE_MS;
    const end = wasActive ? OVERRULE_SUSPENSION : isStanding ? DOUBT_SUSPENSION : END_SUSPENSION;
    const from = isOneCall || end !== END_SUSPENSION ? Math.min(series?.from ?? wall, wall) : wall;
    return { ...end(last, wall), overruled: { from, until: wall } };
  }

  /** The schedule to write, if the record does not have it. */
  scheduleToRecord(last: RunRecord, job: Job, wall: number): RecordedSchedule | undefined {
    const { calendar } = job;
    const recorded = recordedAs(last, calendar, wall);
    const own = recordedAs({ ...last, schedule: this.schedule }, calendar, wall) ?? this.#inherit(last, job, wall);
    this.schedule = recorded ?? own;
    this.see(last, calendar, wall);
    return recorded === undefined ? (own ?? newSchedule(last, calendar, wall)) : undefined;
  }

  /** The schedules that alternate in the record, for a write that replaces the record's with `schedule`. */
  rivalsToRecord(last: RunRecord, schedule: RecordedSchedule, wall: number): RunRecord['rivals'] {
    if (last.schedule === undefined) return undefined;
    const settledUntil = Math.min(last.periodAt, wall);
    const own = { schedule, at: wall, accountedUntil: this.#accountedUntil ?? settledUntil };
    const known = rivalOf(last, last.schedule);
    const replaced =
      known && isRecent(known, wall) ? known : { schedule: last.schedule, at: wall, accountedUntil: settledUntil };
    const all: RivalSchedule[] = [...new Set([own, replaced, ...(last.rivals ?? [])])];
    return all.filter((rival) => rivalOf({ rivals: all }, rival.schedule) === rival).slice(0, MAX_RIVALS);
  }

  /**
   * The list to write, if it lacks firings that this host has missed while the record had another schedule. Only a later
   * read confirms that write, because another host may overwrite it at once.
   */
  missedToRecord(last: RunRecord, job: Job, wall: number): UnfinishedList | undefined {
    if (this.schedule === undefined) return undefined;
    const settled = [last.resumedAt, last.unfinished?.dismissedAt].map((time) => plausible(time, wall));
    const after = Math.max(this.#accountedUntil ?? wall, this.schedule.since, ...settled);
    const list = this.#wasReplaced && !job.suspended ? withPassedOver(last, job.calendar, after, wall) : undefined;
    if (list !== undefined) return toStore(list);
    this.#accountedUntil = Math.min(last.periodAt, wall);
    this.#wasReplaced = recordedAs(last, job.calendar, wall) === undefined;
    return undefined;
  }

  /** Notes a write of this host's settings. Returns true once, when other hosts have kept replacing them. */
  noteWrite(at: number): boolean {
    const before = this.#dispute;
    if (before?.isReported) return false;
    const since = before !== undefined && at - before.at <= OVERDUE_MS ? before.since : at;
    this.#dispute = { since, at, isReported: at - since >= DISPUTE_MS };
    return this.#dispute.isReported;
  }

  /** A new process continues where one with its schedule has just stopped. Cold functions would otherwise run nothing. */
  #inherit(last: RunRecord, { calendar, rejects: isOneCall }: Job, wall: number): RecordedSchedule | undefined {
    const rival = last.schedule && rivalOf(last, calendar.schedule);
    if (rival === undefined || plausible(rival.schedule.since, wall) < 0) return undefined;
    if (isRecent(rival, wall)) {
      this.#accountedUntil = rival.accountedUntil;
      this.#wasReplaced = true;
      return rival.schedule;
    }
    // A function that is invoked only at its firings has been away for longer.
    const latest = calendar.latestAt(wall) ?? 0;
    const isDue = latest > Math.max(wall - OVERDUE_MS, last.periodAt, rival.schedule.since);
    return isOneCall && isDue ? { ...rival.schedule, since: latest - 1 } : undefined;
  }
}

const rivalOf = ({ rivals }: Pick<RunRecord, 'rivals'>, schedule: Calendar['schedule']): RivalSchedule | undefined =>
  rivals?.find((rival) => isSameSchedule(rival.schedule, schedule));

const isRecent = ({ at }: RivalSchedule, wall: number): boolean => Math.abs(wall - at) <= OVERDUE_MS;
