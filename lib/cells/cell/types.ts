/** The cell as a protocol server sees it: sessions, writes in log order, and reads of the local replica. */
import type { Disruptions } from './liveness/disruptions.js';

/**
 * The outcome of a log entry. It is delivered by a synchronous callback and not by a promise, because a server must
 * send a command's events before its response, and that response before the next command's events.
 */
export type Outcome<T> =
  | { readonly ok: true; readonly value: T; readonly index: number }
  /**
   * Nothing was applied. `expired`: the session has ended, or the secret is wrong. `moved`: another gateway now serves
   * it.
   */
  | { readonly ok: false; readonly why: 'expired' | 'moved' };

export type OutcomeCallback<T> = (outcome: Outcome<T>) => void;

/** A session that is attached to this gateway. */
export interface SessionHandle {
  readonly id: number;
  /** The session timeout. */
  readonly ttlMs: number;
}

/** The callbacks of a protocol server. They run synchronously while the log is applied, in log order. */
export interface CellListener<Event> {
  /** Delivers a command's events, before its response and before any read can observe their effects. */
  events(events: readonly Event[], index: number): void;
  /**
   * A local session has `expired`, or has `moved` to a new connection here or elsewhere. Disconnect its client. Not
   * called after `endSession`.
   */
  sessionLost(session: number, why: 'expired' | 'moved'): void;
  /**
   * This gateway has lost its lease or was evicted. Disconnect every client at once. Requests in flight have an unknown
   * outcome, and their callbacks never run. Clients reconnect, here or elsewhere, and keep their sessions.
   */
  hangUp(): void;
}

export interface WriteOptions {
  /**
   * Commands of one flow are applied in call order, and flows are served round-robin when the log is busy. Any value that identifies
   * a client. Default: the session.
   */
  readonly flow?: unknown;
  /** Goes before other flows' commands, and is never paced. For small commands that keep something alive or end it. */
  readonly isUrgent?: boolean | undefined;
}

export interface CellView<State, Command, Result> {
  /** The machine's state as of {@link index}. Unless {@link isServing}, it may be as old as {@link stateAgeMs}. Do not modify it. */
  readonly state: State;
  /** The index of the last entry that this gateway has applied. */
  readonly index: number;
  /** The version of the state machine that the cell runs. */
  readonly version: number;
  /** Whether reads and pings may be answered. Each access checks the lease against the clock. */
  readonly isServing: boolean;
  /** Whether it does not serve because the table accepts none of its writes, and not because it stops, reloads or was paused. */
  readonly hasLostTable: boolean;
  /** The state has every write that was acknowledged this long ago. Infinite if it may be damaged. */
  readonly stateAgeMs?: number;
  /** The cell's recent failures, which postpone expiries. */
  readonly disruptions?: Disruptions | undefined;
  /** This gateway's id, and the members of the cell by theirs. An id is never reused, and is 0 between two memberships. */
  readonly gateway: number;
  readonly gateways: ReadonlyMap<number, { readonly pokedAt?: string | undefined }>;
  /** The size of this gateway's commands that wait for the log. */
  readonly queuedBytes: number;
  /** One flow's part of {@link queuedBytes}. See {@link WriteOptions.flow}. */
  queuedBytesOf(flow: unknown): number;

  /**
   * @param secret the credential for `attachSession`; the log stores only its hash
   * @param client the client's address, for operators
   */
  openSession(ttlMs: number, secret: Uint8Array, callback: OutcomeCallback<SessionHandle>, client?: string): void;
  /**
   * Moves a session to this gateway and sets its timeout. Afterwards this gateway has applied everything that the
   * client has seen. An older local connection of the session is dropped first, so that none of its requests takes
   * effect after the response.
   */
  attachSession(
    id: number,
    ttlMs: number,
    secret: Uint8Array,
    callback: OutcomeCallback<SessionHandle>,
    client?: string,
  ): void;
  /** Ends a session at its client's request. */
  endSession(id: number, callback: OutcomeCallback<void>): void;
  /** Records activity of the client. Returns false if the session is expiring or gone, and must not be answered. */
  keepAlive(id: number): boolean;
  /** Submits a command. The commands of one session are applied in call order. Session 0 is the gateway itself. */
  write(session: number, command: Command, callback: OutcomeCallback<Result>, options?: WriteOptions): void;
  /** Calls back once this gateway has applied every write that any gateway acknowledged before this call. */
  sync(callback: () => void): void;
}
