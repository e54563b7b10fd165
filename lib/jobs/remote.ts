/**
 * Work that runs elsewhere and cannot be stopped, such as another Lambda function. It may outlive its try and the lease,
 * so a hold in the run record keeps other tries out.
 */
import type { RunRecord } from './run-record.js';

export interface Remote {
  /** Whether this call can make a try now. It is asked under the lease, before the try is counted. */
  admit(): Promise<boolean>;
}

/** Remote work receives this as `hold`, beside its firing. */
export interface Hold {
  /** Stores that no other try may start for `ms` from now. The work may be started only if this resolves true. */
  place(ms: number): Promise<boolean>;
  /** States that the work is not running. The hold is then removed with the end of the try. */
  lift(): void;
}

export const isHeld = ({ heldUntil }: RunRecord, wall: number): boolean => heldUntil !== undefined && heldUntil > wall;
