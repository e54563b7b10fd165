/** The messages from a member's process to its parent, and what they work with. */

/** What the process of a member is started with. */
export interface MemberSettings {
  readonly id: string;
  readonly zone: string;
  readonly cluster: string;
  readonly pool: string;
  readonly tableName: string;
  /** The table of the tasks; the payments are booked there, too. */
  readonly workTable: string;
  readonly leaseMs: number;
  readonly renewMs: number;
  readonly pollMs: number;
  readonly lanes: number;
  /** How many tasks it runs at a time, and how long each takes, in ms. */
  readonly concurrency: number;
  readonly workMs: number;
}

export type MemberReport =
  /** It is a member: again, if its lease had run out. */
  | { is: 'member'; incarnation: string }
  /** It has these lanes now, by its own clock. */
  | { is: 'lanes'; lanes: readonly number[] }
  /** It begins a task. */
  | { is: 'started'; key: string }
  /** The task has ended by this process; or the table has refused that, because another one has the task. */
  | { is: 'ended'; key: string; how: 'paid' | 'refused' | 'failed' }
  | { is: 'error'; message: string };

/** The key of all payments: each task books one, as an item of its own. */
export const ledgerKey = (cluster: string): string => `ledger#${cluster}`;
