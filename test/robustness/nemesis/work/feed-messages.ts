/** The values that the processes of the saves' workload store, and their messages to and from the nemesis. */

export interface FeedTask {
  readonly tableName: string;
  /** The table of the messages' effects and of the permits. */
  readonly effectsTable: string;
  /** The name of each feed is that of its election. */
  readonly feeds: readonly string[];
  readonly leaseMs: number;
  readonly seed: number;
}

/** The value of a checkpoint. */
export interface Cursor {
  /** The number of the last message that is not to be consumed. Messages are numbered from 1. */
  readonly at: number;
  /** The unique id of the save or change that wrote it. */
  readonly by: string;
}

export interface Save {
  readonly feed: string;
  readonly id: string;
  /** `rejected`: by an item's condition. `overtaken`: by an earlier save whose outcome was unknown. */
  readonly outcome: 'saved' | 'rejected' | 'overtaken' | 'unknown';
}

/** The requests of a change after which its process may be killed. */
export type Step = 'challenge' | 'raise' | 'saveCheckpoint';

/** An order to change a checkpoint. */
export interface Change {
  readonly feed: string;
  /** Also the id under which the operator campaigns. */
  readonly id: string;
  /** Undefined resets the checkpoint. */
  readonly value: Cursor | undefined;
  readonly expect: Cursor | undefined;
  /** When the operator gives up. */
  readonly timeoutMs: number;
  readonly killedAfter: Step | undefined;
}

export interface ChangeResult {
  readonly id: string;
  /** `failed`: with an error that promises that nothing has changed. */
  readonly outcome: 'changed' | 'mismatch' | 'failed' | 'unknown';
  readonly previous?: Cursor | undefined;
}

/** The requests of a pause after which its process may be killed. */
export type PauseStep = 'challenge' | 'raise' | 'resign';

/** An order to pause a feed's election. */
export interface Pause extends Pick<Change, 'feed' | 'id' | 'timeoutMs'> {
  readonly killedAfter: PauseStep | undefined;
}

/** The term that ended in a pause. */
export interface PausedTerm {
  readonly feed: string;
  readonly term: number;
}

export type Order = { readonly change: Change } | { readonly pause: Pause } | { readonly resume: PausedTerm };

export type FeedReport = { readonly save: Save } | { readonly change: ChangeResult } | { readonly paused: PausedTerm };
