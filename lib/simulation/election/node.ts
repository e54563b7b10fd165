import type { Election } from '../../election/election.js';
import type { SimulatedHost } from '../kernel/machine.js';
import type { Link } from '../kernel/network.js';
import type { CandidateHistory } from './checker.js';
import type { SimulatedDatagrams } from './datagrams.js';
import type { SimulatedGuardian } from './guardian.js';
import type { Lockstep } from './lockstep.js';
import type { SimulatedStore } from './store.js';
import type { SuccessionChecker } from './succession-checker.js';

/** A simulated machine, the candidate that it runs, and the checker's knowledge of both. */
export interface CandidateNode extends CandidateHistory {
  readonly leaseMs: number;
  readonly lockstep: Lockstep | undefined;
  readonly isCopy: boolean;
  readonly machine: SimulatedHost;
  readonly link: Link;
  readonly store: SimulatedStore;
  readonly guardian: SimulatedGuardian;
  readonly datagrams: SimulatedDatagrams;
  readonly succession: SuccessionChecker;
  readonly election: Election;
  readonly stop: AbortController;
  /** When its health check started to fail. */
  unhealthySince: number | undefined;
  /**
   * When its wall clock was last set back, and when its monotonic clock last stopped. These never happen within one
   * lease.
   */
  setBackAt: number;
  suspendedAt: number;
  /**
   * When its wall clock was last set forward, and when its monotonic clock last jumped ahead. These are kept apart too.
   */
  setForwardAt: number;
  aheadAt: number;
}
