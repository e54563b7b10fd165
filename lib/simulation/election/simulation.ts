/** What all parts of one simulated world share. */
import type { ExpiryTimerSender } from '../../election/timers/expiry-timer.js';
import type { Log } from '../kernel/event-log.js';
import type { Machine } from '../kernel/machine.js';
import type { Networked } from '../kernel/network.js';
import type { Checker } from './checker.js';
import type { Standing } from './succession-checker.js';
import type { Traffic } from './traffic.js';

export interface Simulation extends Networked {
  readonly checker: Checker;
  readonly traffic: Traffic;
  /** All that stand, or may. */
  readonly all: () => readonly Standing[];
  /** Set once faults have ceased. */
  readonly ceased: { faults: boolean };
  readonly log: Log;
  /** How a machine mails its notices, in a world with a queue. */
  readonly post: ((machine: Machine) => ExpiryTimerSender) | undefined;
  /** The users' data: what a stamped item carries. */
  readonly journal: { stamped: number; refused: number };
}
