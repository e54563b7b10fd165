/** The JSON that the overview page receives. */

import { needsOperator } from '../recipes/operator/table-scan.js';
import type { FailureCounts } from '../tasks/workforce/operator/overview.js';
import type { ShownJob } from './console-events.js';
import type { LockList } from './locks-view.js';
import type { PauseView } from './pause-view.js';
import type { PoolActivity } from './pool-activity.js';
import type { Reading } from './sample.js';

interface JobSummary extends Pick<ShownJob, 'health'>, Pick<ShownJob['words'], 'headline' | 'schedule'> {
  /** The number of unfinished firings, in words. Undefined if there are none. */
  readonly unfinished: string | undefined;
}

export interface ElectionSummary {
  readonly name: string;
  /** Undefined before the first read. */
  readonly term: number | undefined;
  /** Undefined if the lease is released or has expired. */
  readonly leader: string | undefined;
  readonly job: JobSummary | undefined;
  /** The error, while the record cannot be read. */
  readonly trouble: string | undefined;
  /** A notice, once the record has gone back. */
  readonly wentBack?: string | undefined;
  /** An explanation, while the leader keeps changing. */
  readonly flapping?: string;
  /** The operator and their reason, while the election is paused. */
  readonly pausedBy?: string | undefined;
}

export interface PoolSummary {
  readonly name: string;
  readonly counts?: FailureCounts;
  readonly paused?: PauseView;
  readonly activity?: PoolActivity;
  readonly runsShards?: boolean;
  /** The number of failing or hung lanes. */
  readonly failingLanes?: number;
  readonly trouble?: string;
}

export interface MemberCounts {
  /** Those that hold a lease, including the silent ones. */
  readonly all: number;
  readonly silent: number;
}

interface ClusterSummary {
  readonly name: string;
  readonly members: Reading<MemberCounts>;
  readonly pools: Reading<readonly PoolSummary[]>;
}

export interface CellSummary {
  readonly name: string;
  readonly protocol?: string | undefined;
  /** Whether a live gateway serves it. Undefined while that is unknown. */
  readonly isServed?: boolean | undefined;
  readonly trouble?: string;
}

/** Counts of the listed rows. */
interface LocksSummary extends Pick<LockList, 'scan' | 'omitted' | 'at'> {
  readonly held: number;
  readonly silent: number;
  readonly unknown: number;
  readonly malformed: number;
}

export function locksSummary({ value, trouble }: Reading<LockList>): Reading<LocksSummary> {
  if (value === undefined) return { trouble };
  const { held, keys, malformed, scan, omitted, at } = value;
  const silent = held.filter(({ state }) => state === 'silent').length;
  const unknown = keys.filter(needsOperator).length;
  return { value: { scan, omitted, at, held: held.length, silent, unknown, malformed: malformed.length }, trouble };
}

export interface OverviewView {
  /** Whether the console shows only the elections that it was given. */
  readonly isNamed: boolean;
  /** The error, while the elections table does not answer. */
  readonly trouble?: string | undefined;
  /** The scan for elections and clusters. Its value is the number of elections that exceed the console's limit. */
  readonly scan: Reading<number>;
  /** Without the internal ones. */
  readonly elections: readonly ElectionSummary[];
  /** Undefined if the console does not scan for them. */
  readonly locks?: Reading<LocksSummary> | undefined;
  readonly clusters: readonly ClusterSummary[];
  readonly cellTables: readonly { readonly name: string; readonly cells: Reading<readonly CellSummary[]> }[];
}
