/** The plan of a pool: which worker has which lane. The pool's leader alone changes it; workers read it, and say how far they have followed. */
import type { TenureError } from '../../base/errors.js';

/** One lane of a pool: a part of its tasks, with one worker at a time. */
export interface Lane {
  /** The worker that has it; undefined before the first. */
  readonly owner?: string | undefined;
  /** The revision of the plan that gave it to this owner: it rises from owner to owner. */
  readonly token: number;
  /** The revision of the plan that asked for it back; undefined while the owner may go on. */
  readonly drain?: number | undefined;
}

export interface Plan {
  /** Rises with each change. */
  readonly rev: number;
  /** The term of the leader that wrote it. */
  readonly term: number;
  /**
   * How long a worker may go by what it has read, in ms; and so, how long it has to end what it does on a lane that is asked back. It
   * stays as it was when the pool was made, for all.
   */
  readonly leaseMs: number;
  /** The table of the tasks. A task that is submitted to another table would never be begun. */
  readonly table: string;
  /** As many as when the pool was made. */
  readonly lanes: readonly Lane[];
  /** The lease of an owner is about to run out: workers read the plan more often meanwhile. Only their speed depends on it. */
  readonly expiring: boolean;
}

/** What a worker says of the lanes that it is to give back. */
export interface Word {
  /** Up to which revision it has followed the plan; {@link STOPPED} if it begins nothing more. */
  readonly followed: number;
  /** Of the lanes that were asked back until then, those at which it is still at work. */
  readonly atWork: readonly number[];
}

/** What the leader goes by: the plan, and how far each worker has followed it. */
export interface Looked {
  readonly plan: Plan | undefined;
  /** The last word of each worker. */
  readonly words: ReadonlyMap<string, Word>;
  /** One for each worker whose item cannot be read. */
  readonly malformed: readonly TenureError[];
}

/** As far as a worker has followed that gives back all its lanes, and wants no others. */
export const STOPPED = Number.MAX_SAFE_INTEGER;

/** The plan of one pool. What cannot be reached or read rejects with a `TenureError`. All reads are strongly consistent. */
export interface PlanStore {
  read(): Promise<Plan | undefined>;
  look(): Promise<Looked>;
  /** Makes the plan of a new pool, without owners. Returns the plan that is there, also where another process has made it. */
  create(plan: Pick<Plan, 'leaseMs' | 'table'> & { readonly lanes: number }): Promise<Plan>;
  /**
   * Replaces the plan if it is still the one that was seen, and not of a later term. Whether it was replaced is seen at the next
   * look: all that a plan follows from stays true until then.
   */
  replace(seen: Plan, next: Pick<Plan, 'term' | 'lanes' | 'expiring'>): Promise<void>;
  /** @param nth rises from word to word: one that lands late never replaces a later one */
  say(worker: string, word: Word, nth: number): Promise<void>;
  /** Removes what a worker has said whose registration is gone. */
  forget(worker: string): Promise<void>;
}

/** What tells a worker from all others, also from earlier ones of the same process. */
export const workerName = (incarnation: string, drawn: string): string => `${incarnation}.${drawn}`;

/** The registration that a worker belongs to. */
export const incarnationOf = (worker: string): string => worker.slice(0, worker.lastIndexOf('.'));
