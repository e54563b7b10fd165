/** Describes the candidates' reports for the user, and tracks the gaps between terms. */
import { formatExactMs } from '../../lib/base/durations.js';
import { LOST_REASONS } from '../../lib/lease/reasons.js';
import type { CandidateReport } from './candidate-messages.js';
import type { CandidateProcess } from './candidate-process.js';

/** The start and end of a term, according to the lease record. Times are epoch ms. */
interface Term {
  acquiredAt?: number;
  /** The send time of the last reported heartbeat. */
  heartbeatAt?: number;
  vacatedAt?: number;
  previous?: string;
  reason?: string;
}

export class EventLog {
  readonly #terms = new Map<number, Term>();

  /** The start of the term, in epoch ms. */
  acquiredAt(term: number): number | undefined {
    return this.#terms.get(term)?.acquiredAt;
  }

  /** The release of the term's lease, in epoch ms. */
  vacatedAt(term: number): number | undefined {
    return this.#terms.get(term)?.vacatedAt;
  }

  /**
   * Whether the term's leader resigned. It uses the next term's record, because the release itself may not have been
   * observed.
   */
  wasResigned(term: number): boolean {
    return this.#terms.get(term + 1)?.reason === 'resigned';
  }

  /** Records a report. @returns a line of text, if the user should see the event */
  describe(candidate: CandidateProcess, report: CandidateReport): string | undefined {
    switch (report.is) {
      case 'leadership':
        this.#recordLeadership(report);
        return undefined;
      case 'heartbeat':
        this.#term(report.term).heartbeatAt = report.sentAt;
        return undefined;
      case 'elected':
        return `${candidate.id} is elected: term ${report.term}${this.#gap(report.term)}`;
      case 'lost':
        return `${candidate.id} has lost term ${report.term} (${report.reason}: ${LOST_REASONS[report.reason].sentence})`;
      case 'refused':
        return `${candidate.id}'s fenced write is rejected: ${refusalText(report)}`;
      case 'error':
        // A partitioned candidate reports an error for every request.
        return candidate.isCutOff ? undefined : `${candidate.id} reports an error: ${report.message}`;
      default:
        return undefined;
    }
  }

  #recordLeadership({ term, holder, vacatedAt, ...details }: Extract<CandidateReport, { is: 'leadership' }>): void {
    const known = this.#term(term);
    if (holder === undefined) known.vacatedAt ??= vacatedAt;
    else Object.assign(known, details);
  }

  #term(term: number): Term {
    const known = this.#terms.get(term) ?? {};
    this.#terms.set(term, known);
    return known;
  }

  /** Describes the gap before a term, measured from the last known event of the previous one. */
  #gap(term: number): string {
    const { acquiredAt, previous, reason } = this.#term(term);
    const last = this.#terms.get(term - 1);
    if (acquiredAt === undefined || last === undefined) return '';
    const { vacatedAt, heartbeatAt: lastHeartbeatAt = last.acquiredAt } = last;
    // An expired lease is released by the next leader itself, so measure from the last heartbeat instead.
    if (vacatedAt !== undefined && reason !== 'expired') {
      return `, ${formatExactMs(handOverMs(vacatedAt, acquiredAt))} after the lease was released`;
    }
    const isFailover = reason === 'expired' || reason === 'crashed';
    if (!isFailover || lastHeartbeatAt === undefined) return '';
    return `, ${formatExactMs(acquiredAt - lastHeartbeatAt)} after the last heartbeat of ${previous}`;
  }
}

/**
 * The time between a release and the next acquisition. A leader wakes its successor before it sends its own write, so the
 * acquisition can have the earlier timestamp.
 */
export function handOverMs(vacatedAt: number, acquiredAt: number): number {
  return Math.max(0, acquiredAt - vacatedAt);
}

/** Names both terms of a rejected write. */
export function refusalText({ by, term, found }: { by: 'stamp' | 'check'; term: number; found?: number }): string {
  const where = by === 'stamp' ? 'the item carries' : 'the fence is at';
  return `it carried term ${term}, and ${where} term ${found ?? 'unknown'}`;
}
