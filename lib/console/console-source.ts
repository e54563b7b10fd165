/** The interface between the console and its data: events to show, and actions to perform. */
import { z } from 'zod';
import type { CellPageView, CellQuery } from './cell-view.js';
import type { ClusterView } from './cluster-view.js';
import type { EmitEvent } from './console-events.js';
import type { LocksQuery, LocksView } from './locks-view.js';
import type { OverviewView } from './overview-view.js';
import type { Reading } from './sample.js';
import type { TasksQuery, TasksView } from './tasks-view.js';
import type { CheckpointText } from './watched-checkpoint.js';

const election = z.string().min(1).max(64);
const id = z.string().min(1).max(128);
const ofPool = { cluster: z.string().min(1).max(56), pool: z.string().min(1).max(56) };
const leader = { term: z.number().int().min(1), holder: id };
const shownLeader = z.strictObject(leader);
const time = z.number().int().min(0);
// `token` is the one that the page showed, so that a stale page or a second click changes no later holder or try.
const ofLock = { name: z.string(), token: z.number().int().min(1) };
const state = z.enum(['failed', 'dead']);

/** The query of `GET /tasks`. */
export const tasksQuerySchema = z.object({
  ...ofPool,
  state: z.enum(['open', 'failed', 'dead']).default('failed'),
  cursor: z.string().optional(),
  key: z.string().optional(),
});

/** The body of `POST /actions`. */
export const actionSchema = z.discriminatedUnion('action', [
  // `shown` is the leader that the page showed, so that a stale page or a second click deposes no other.
  z.strictObject({ action: z.literal('challenge'), election, shown: shownLeader.optional() }),
  z.strictObject({ action: z.literal('transfer'), election, id, shown: shownLeader.optional() }),
  z.strictObject({ action: z.literal('revoke'), election, ...leader, dead: z.boolean() }),
  z.strictObject({ action: z.literal('kill'), election, id }),
  z.strictObject({ action: z.literal('pause'), election, id }),
  z.strictObject({ action: z.literal('resume'), election, id }),
  z.strictObject({ action: z.literal('cut'), election, id }),
  z.strictObject({ action: z.literal('join'), election, id }),
  z.strictObject({ action: z.literal('end'), election, id }),
  z.strictObject({ action: z.literal('add'), election }),
  z.strictObject({ action: z.literal('pauseJob'), election }),
  z.strictObject({ action: z.literal('resumeJob'), election }),
  // `ifUnfinished` keeps a stale page or a second click from repeating a firing that has succeeded since.
  z.strictObject({
    action: z.literal('runJob'),
    election,
    firing: z.string().optional(),
    ifUnfinished: z.boolean().optional(),
    newKey: z.boolean().optional(),
  }),
  z.strictObject({
    action: z.literal('dismissJob'),
    election,
    from: time,
    until: time,
  }),
  z.strictObject({
    action: z.literal('revokeLock'),
    ...ofLock,
    key: z.string().optional(),
    part: z.string(),
    holder: id,
    dead: z.boolean(),
  }),
  z.strictObject({ action: z.literal('resolveKey'), ...ofLock, key: z.string(), result: z.string() }),
  z.strictObject({ action: z.literal('forgetKey'), ...ofLock, key: z.string(), state: z.enum(['unknown', 'done']) }),
  // `retries` is the count that the page showed, so that a stale page or a second click acts on no later failure.
  z.strictObject({ action: z.literal('retry'), ...ofPool, key: z.string(), retries: z.number().int().min(0) }),
  z.strictObject({ action: z.literal('retryAll'), ...ofPool, state }),
  z.strictObject({ action: z.literal('dismiss'), ...ofPool, key: z.string(), retries: z.number().int().min(0) }),
  z.strictObject({ action: z.literal('dismissAll'), ...ofPool, state }),
  z.strictObject({ action: z.literal('cancel'), ...ofPool, key: z.string() }),
  z.strictObject({ action: z.literal('runNow'), ...ofPool, key: z.string() }),
  z.strictObject({ action: z.literal('pausePool'), ...ofPool }),
  z.strictObject({ action: z.literal('resumePool'), ...ofPool }),
]);

export type Action = z.infer<typeof actionSchema>;
export type ShownLeader = z.infer<typeof shownLeader>;
export type ActionName = Action['action'];
export type JobAction = Extract<Action, { action: `${string}Job` }>;
export type LockAction = Extract<Action, { token: number }>;
export type TaskAction = Extract<Action, { pool: string }>;

/** An action that is not possible in the current state. The page shows the message. */
export class ImpossibleAction extends Error {}

export interface ConsoleSource {
  /** The table or engine, for the page header. */
  readonly title: string;
  readonly actions: readonly ActionName[];
  /** A command that starts an election, shown while there is none. */
  readonly toBegin?: string;
  /** Present unless the source shows only one cell. */
  readonly overview?: () => Promise<OverviewView>;
  /** Present if the source can show checkpoints. @returns undefined for an unknown or internal election */
  readonly checkpoint?: (election: string) => Promise<Reading<CheckpointText> | undefined>;
  /** Present if the source can show locks. */
  readonly locks?: {
    readonly read: (query: LocksQuery) => Promise<LocksView>;
  };
  /** The election to show first, if it is a lock's. */
  readonly firstLock?: string | undefined;
  /** Present if the source can show clusters. */
  readonly clusters?: {
    readonly names: () => readonly string[];
    /** Reads the current state of a cluster. @throws TenureError */
    readonly read: (name: string) => Promise<ClusterView>;
  };
  /** Present if the source can show tasks. */
  readonly tasks?: {
    /** @returns undefined if the source does not know the pool. @throws TenureError */
    readonly read: (query: TasksQuery) => Promise<TasksView | undefined>;
  };
  /** Present if the source can show a cell. */
  readonly cell?:
    | {
        /** Reads the current state of the cell. @throws TenureError */
        readonly read: (query: CellQuery) => Promise<CellPageView>;
      }
    | undefined;
  /** Starts emitting events. Called once. */
  start(emit: EmitEvent): void;
  /** @returns a description of the result. @throws ImpossibleAction, TenureError */
  act(action: Action): Promise<string>;
  close(): Promise<void>;
}
