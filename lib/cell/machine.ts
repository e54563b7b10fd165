/**
 * What a cell runs: a pure state machine. Every gateway applies the same commands in the same order to a state of its own, so all
 * of it depends on what it is given and on nothing else: no clock, no randomness, no floating point, no locale, and no
 * order of insertion that {@link Machine.save} does not keep.
 */

/** What the log knows of the command that runs: the same at every gateway. */
export interface Moment {
  /** The number of the command: higher with each that runs, for as long as the cell exists. */
  readonly index: number;
  /** When it was proposed, by the wall clock of its gateway, epoch ms. To be shown and stored, never to decide: clocks differ. */
  readonly at: number;
  /** The session that it belongs to: one that is alive. 0: a gateway keeps the house. */
  readonly session: number;
  /** The version of the rules that the cell is at. */
  readonly version: number;
}

/** What a command did. Both are JSON: they go into the digest by which gateways compare their states. */
export interface Applied<Result, Event> {
  readonly result: Result;
  /** What others may watch for, in the order in which it happened. */
  readonly events: readonly Event[];
}

/** A state machine. Commands, results and events are JSON; the state is its own affair, and `apply` may change it in place. */
export interface Machine<State, Command, Result, Event> {
  /** A cell is never opened by a machine of another name. */
  readonly name: string;
  /** The highest version of the rules that it knows. It keeps all earlier ones, from 1 on: old logs must lead to the same state. */
  readonly version: number;
  create(): State;
  /** Runs one command. It never throws: a command that cannot run has a result that says so, and changes nothing. */
  apply(state: State, command: Command, moment: Moment): Applied<Result, Event>;
  /** The session of this moment has ended, and what was bound to it goes with it. */
  endSession(state: State, moment: Moment): readonly Event[];
  /** After a restore from a backup: raises the counters of its own by so much. False, and nothing changes, if one has no room for that. */
  skip?(state: State, count: number): boolean;
  /**
   * The state in parts, each JSON of at most some 100 KB: between two of them the gateway serves its clients. Equal states give equal
   * parts, in the same order.
   */
  save(state: State): Iterable<unknown>;
  /** Puts one part back, in the order in which they were saved, into a state that was just created. */
  restore(state: State, part: unknown): void;
}
