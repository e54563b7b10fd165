import type { Leadership } from '../../candidate/term/leadership.js';
import type { SimulatedHost } from '../kernel/machine.js';

/** A leadership whose work has started, with the checker's knowledge of it. */
export interface ObservedLeadership {
  /** The candidate's id, which changes when a process finds that it was cloned. */
  readonly id: string;
  readonly machine: SimulatedHost;
  readonly leadership: Leadership;
  /** The candidate's lease. */
  readonly leaseMs: number;
  /** The term's owner token. */
  readonly attempt: string;
  /** The work has neither ended nor resigned. */
  working: boolean;
  /** `resign()` has settled. */
  settled: boolean;
  /** If its process was cloned in this term: until when it may not have found out. */
  excusedUntil: number;
  /**
   * The machine's `eventCount` when the leadership was last held. Until `heldUntil`, only a new event can change the answer.
   */
  heldAtEvent: number;
  heldUntil: number;
  /** When it was first seen to have ended. */
  overAt: number | undefined;
  /** The machine's `eventCount` when it was last seen to have ended. Time alone cannot revive it. */
  overAtEvent: number;
  /** Once it has ended, `assertHeld()` is not called again before this time. */
  throwsUntil: number;
}

export function observed(machine: SimulatedHost, leadership: Leadership, leaseMs: number): ObservedLeadership {
  return {
    id: leadership.id,
    machine,
    leadership,
    leaseMs,
    attempt: attemptOf(leadership),
    working: true,
    settled: false,
    excusedUntil: Number.NEGATIVE_INFINITY,
    heldAtEvent: -1,
    heldUntil: 0,
    overAt: undefined,
    overAtEvent: -1,
    throwsUntil: 0,
  };
}

/** Reads the owner token from the fence's condition. */
function attemptOf({ fence }: Leadership): string {
  return fence.check().ConditionCheck.ExpressionAttributeValues[':attempt'] as string;
}
