/** The messages between a candidate and the process or thread that sends its release. */
import type { SignedRequest } from '../../dynamo/signed-request.js';
import type { Sandbox } from './other-processes.js';

/** The exit code of a guardian that was started in another PID namespace and cannot see its parent. */
export const EXIT_PARENT_INVISIBLE = 3;

export const UNSUPPORTED_IN_LAMBDA =
  "a Lambda function is frozen with all of its processes, so it needs `guardian: 'exit'`";

/**
 * The guardian's instructions for one election: the request to send if its parent dies, and how long it stays useful.
 */
export interface CrashOrders {
  readonly request: SignedRequest;
  /** The term that the request ends. */
  readonly ends: { readonly term: number; readonly holder: string };
  readonly leaseMs: number;
  /** The candidates to wake after sending the request. */
  readonly wake: {
    readonly election: string;
    /** Whether the lease is a member's. The datagram then has term 0, because it announces no version of the election. */
    readonly isMember?: boolean;
    readonly to: readonly { readonly host: string; readonly port: number }[];
  };
}

/** One line of the guardian's input, as JSON. */
export type InputLine =
  /** Replaces the orders for an election. */
  | ({ readonly key: number } & CrashOrders)
  /** Clears them. */
  | { readonly key: number; readonly request?: undefined }
  /** Adds a process group to kill before sending anything, or removes one that has ended. */
  | { readonly key?: undefined; readonly group: number; readonly hasEnded?: boolean };

/** Sends the releases of all elections in this process when it dies. */
export interface ReleaseSender {
  /**
   * Registers an election and returns its key.
   * @param failed called once if no release can be sent
   */
  register(failed: (why: string) => void): number;
  /** Sets the request to send for this election. Undefined clears it. */
  setOrders(key: number, orders: CrashOrders | undefined): void;
  unregister(key: number): Promise<void>;
}

/** The outcomes of a release. Any other is the HTTP status of a refusal, after which the lease is still held. */
export const OUTCOME = { unconfirmed: 0, termOver: 1, released: 200 } as const;

/** The longest that the releases delay the end of an exiting process. A function of 128 MB needs over a second. */
export const EXIT_GIVE_UP_MS = 5_000;

/** The input of the program that replaces an exiting process, as JSON in the variable `TENURE_EXIT`. */
export interface ReplacementOrders {
  readonly orders: readonly CrashOrders[];
  readonly exitCode: number;
  readonly sandbox: Sandbox;
}

/** The values of `ExitOrders.state`. */
export const EXIT_STATE = { sending: 0, sent: 1, otherThread: 2 } as const;

/** The input of the thread that sends the releases of an exiting process. */
export interface ExitOrders {
  readonly orders: readonly CrashOrders[];
  /** How many of the process's threads are known to have ended. If it has started any other, nothing is sent. */
  readonly endedThreads: number;
  /** Shared memory with one number, for which the main thread waits. */
  readonly state: Int32Array;
  /** Shared memory for the outcome of each release. */
  readonly outcomes: Int32Array;
}
