/** The state shared by all parts of one run. */
import type { ExpiryTimerSender } from '../../election/timers/expiry-timer.js';
import type { Log } from '../kernel/event-log.js';
import type { SimulatedHost } from '../kernel/machine.js';
import type { Networked } from '../kernel/network.js';
import type { BrokenHosts } from './broken-hosts.js';
import type { Checker } from './checker.js';
import type { CheckedCandidate } from './succession-checker.js';
import type { TrafficChecker } from './traffic.js';

export interface Simulation extends Networked {
  readonly checker: Checker;
  readonly traffic: TrafficChecker;
  /** Set in a run with that fault. */
  readonly broken?: BrokenHosts | undefined;
  /** All candidates. */
  readonly all: () => readonly CheckedCandidate[];
  /** Set once faults have stopped. */
  readonly ceased: { faults: boolean };
  readonly log: Log;
  /** Returns a machine's sender of expiry timers, in a run that has a queue. */
  readonly post: ((machine: SimulatedHost) => ExpiryTimerSender) | undefined;
  /** The user's stamped item: its term, and the number of rejected writes. */
  readonly journal: { stamped: number; refused: number };
}
