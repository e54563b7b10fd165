/** The messages between the guardian process and its parent. */
import type { SignedRequest } from '../../dynamo/signed-request.js';

/** The exit code of a guardian that was started in another PID namespace and cannot see its parent. */
export const EXIT_PARENT_INVISIBLE = 3;

/**
 * The guardian's instructions for one election: the request to send if its parent dies, and how long it stays useful.
 */
export interface CrashOrders {
  readonly request: SignedRequest;
  readonly leaseMs: number;
  /** The candidates to wake after sending the request. */
  readonly wake: {
    readonly election: string;
    readonly to: readonly { readonly host: string; readonly port: number }[];
  };
}

/** One line of the guardian's input, as JSON. */
export type InputLine =
  /** Replaces the orders for an election. */
  | ({ readonly key: number } & CrashOrders)
  /** Clears them. */
  | { readonly key: number; readonly request?: undefined }
  /** Sets or clears a process group to kill before sending anything. */
  | { readonly key?: undefined; readonly group?: number };
