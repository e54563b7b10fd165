/**
 * The deterministic state machine that a cell replicates. Every gateway applies the same commands in the same order to
 * its own copy, so a machine may depend only on its arguments: no clock, randomness, floating point or locale, and no
 * insertion order that {@link Machine.save} does not preserve.
 */

/** The log's metadata for a command. It is identical at every gateway. */
export interface CommandMeta {
  /** The index of the command. It increases for the lifetime of the cell. */
  readonly index: number;
  /**
   * The proposing gateway's wall clock, in epoch milliseconds. Store or display it, but never decide by it: clocks
   * differ.
   */
  readonly at: number;
  /** The live session that sent the command, or 0 for a gateway's own housekeeping. */
  readonly session: number;
  /** The cell's current state machine version. */
  readonly version: number;
}

/** The effect of a command. Both fields are JSON, and go into the digest with which gateways compare their states. */
export interface Applied<Result, Event> {
  readonly result: Result;
  /** The changes that clients can watch, in order. */
  readonly events: readonly Event[];
}

/** A state as it was at one moment, whatever commands are applied afterwards. */
export interface Frozen {
  /** The parts that {@link Machine.save} would have given, at every call. It yields undefined after a step without a part. */
  parts(): Iterable<unknown>;
  /** Called when the parts are no longer needed. */
  release?(): void;
}

/** The types of one state machine. Commands, results and events are JSON, and the state can be any value. */
export interface MachineTypes<State = unknown, Command = unknown, Result = unknown, Event = unknown> {
  readonly state: State;
  readonly command: Command;
  readonly result: Result;
  readonly event: Event;
}

/** A state machine. `apply` may mutate the state. */
export interface Machine<M extends MachineTypes = MachineTypes> {
  /** Stored with the cell, which a machine with a different name cannot open. */
  readonly name: string;
  /**
   * The highest supported version. All earlier versions stay supported, because old logs must replay to the same state.
   */
  readonly version: number;
  /**
   * The version from which gateways forward to one writer. Default 1. Only a machine that was released before forwarding
   * needs it.
   */
  readonly sharesSlotsSince?: number;
  /** The version from which a snapshot may be a delta. Default 1. Only a machine that was released before deltas needs it. */
  readonly deltasSince?: number;
  create(): M['state'];
  /** Applies one command, and never throws. A rejected command changes nothing and returns an error result. */
  apply(state: M['state'], command: M['command'], meta: CommandMeta): Applied<M['result'], M['event']>;
  /** Removes everything that belongs to `meta.session`, which has ended. */
  endSession(state: M['state'], meta: CommandMeta): readonly M['event'][];
  /**
   * Advances the machine's own counters after a restore from a backup. Returns false, and changes nothing, if one would
   * overflow.
   * @param keepsClients whether leases, sessions and watches go on. Otherwise they end
   */
  skip?(state: M['state'], count: number, keepsClients?: boolean): boolean;
  /** The largest count that `skip` accepts. Only a machine with a counter that skips can exhaust needs it. */
  maxSkip?(state: M['state']): number;
  /**
   * Serializes the state as JSON parts of up to about 100 KB, between which the gateway serves clients. Equal states
   * must yield equal parts in the same order. A delta leaves out the unchanged rows of a part that is a list, or an
   * object with one list.
   */
  save(state: M['state']): Iterable<unknown>;
  /** Must be quick, because clients wait for it. Default: the whole state is serialized in one step. */
  freeze?(state: M['state']): Frozen;
  /** Loads one part into a newly created state. Parts arrive in the order in which they were saved. */
  restore(state: M['state'], part: unknown): void;
}
