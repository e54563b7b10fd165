/** The messages and the memory that the main thread and the backup thread share. */
import type { SignedRequest } from '../dynamo/signed-request.js';
import type { TimedLine } from './jobs/metrics.js';

/** The indexes of the integers that both threads share. Times are in ms since {@link BackupOrders.origin}. */
export const SHARED = {
  /** The thread sends nothing from this time on. */
  until: 0,
  /** When the main thread's latest successful heartbeat was sent. */
  mainRenewed: 1,
  /** The same for the backup thread, or 0. */
  backupRenewed: 2,
  /** How many of the lines either thread has taken. */
  linesTaken: 3,
} as const;

/** The message that the thread gets for each try. */
export interface BackupOrders {
  readonly shared: Int32Array;
  /** One moment, by `process.hrtime`, which all threads share, and by the main thread's wall clock. */
  readonly origin: { readonly hrtime: bigint; readonly wall: number };
  /** A heartbeat whose time is `placeholder`. The thread signs it again, because a signature lasts for five minutes. */
  readonly request: SignedRequest;
  readonly placeholder: string;
  readonly credentials: {
    readonly accessKeyId: string;
    readonly secretAccessKey: string;
    readonly sessionToken?: string;
  };
  /** The age of the latest successful heartbeat at which the thread sends one. */
  readonly renewAfterMs: number;
  readonly requestTimeoutMs: number;
  readonly lines: readonly TimedLine[];
}
