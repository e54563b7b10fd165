/** The messages between a candidate's process and its parent. */
import type { CandidateState } from '../../lib/candidate/events.js';
import type { LostReason } from '../../lib/lease/outcome.js';

export interface CandidateProgramSettings {
  readonly id: string;
  readonly election: string;
  readonly tableName: string;
  readonly leaseMs: number;
  readonly renewMs: number;
  readonly stepDownMs: number;
  readonly requestTimeoutMs: number;
  readonly drift: number;
  readonly priority: number;
  /** These two must be the same for all candidates. */
  readonly guardian?: boolean;
  readonly wake?: object;
}

/** How a journal write is fenced: by a stamp on its own item, or by a check in a transaction. */
export type FencedBy = 'stamp' | 'check';

/**
 * A candidate's report to its parent. `at`, `before` and `after` are on the host's monotonic clock (`hostMs`). Fields
 * that end in `At` are epoch ms.
 */
export type CandidateReport =
  | { is: 'state'; state: CandidateState }
  | { is: 'elected'; term: number; at: number }
  | { is: 'lost'; term: number; reason: LostReason; at: number }
  | { is: 'heartbeat'; term: number; beat: number; sentAt: number; latencyMs: number; leftMs: number }
  /** assertHeld() succeeded at some instant between `before` and `after`. */
  | { is: 'claim'; term: number; before: number; after: number; remainingMs: number }
  | { is: 'requests'; reads: number; writes: number }
  /** The pid of its new guardian. */
  | { is: 'guarded'; by: number }
  | {
      is: 'leadership';
      term: number;
      holder?: string;
      previous?: string;
      reason?: string;
      acquiredAt?: number;
      vacatedAt?: number;
    }
  /** A fenced write was accepted. `seq` is its position in the item's history; late writes may have none. */
  | { is: 'accepted'; by: FencedBy; term: number; seq?: number }
  /** A fenced write of `term` was rejected, because the table had term `found`. */
  | { is: 'refused'; by: FencedBy; term: number; found?: number }
  /** Two writes are prepared, to be sent late. */
  | { is: 'prepared'; term: number }
  | { is: 'error'; message: string };

/** The first command, which tells the candidate where to connect. */
export interface EngineAddress {
  readonly endpoint: string;
}

export type CandidateCommand = EngineAddress | 'resign' | 'prepare' | 'sendPrepared';
