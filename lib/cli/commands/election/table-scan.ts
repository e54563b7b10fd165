/** Finds all elections with a paged scan of the whole table. */

import type { DynamoDBClient } from '@aws-sdk/client-dynamodb';
import { checkName, isElectionName } from '../../../base/option-checks.js';
import { isNotice } from '../../../candidate/challenge-rules.js';
import { type LeaderStatus, leaderStatusOf } from '../../../candidate/leader-status.js';
import type { Item } from '../../../dynamo/item.js';
import { scanItems } from '../../../dynamo/scan.js';
import { jobStatusOf } from '../../../jobs/job-status.js';
import { type JobView, jobViewOf } from '../../../jobs/job-view.js';
import { isRemoved, REVIVING } from '../../../jobs/run-record.js';
import { parseRun } from '../../../jobs/run-store.js';
import { parseRecord } from '../../../lease/attributes.js';
import { electionKeys, partitionKey } from '../../../lease/key.js';

const PREFIX = partitionKey('');
const RECORDS = { prefix: PREFIX, sk: ['leader', 'run'] };

/** The result of a scan. A malformed record does not hide the others. */
export interface ElectionScan {
  readonly statuses: readonly LeaderStatus[];
  /** The elections whose leader has given notice of its shutdown. */
  readonly closing: ReadonlySet<string>;
  /** One error per unreadable record. */
  readonly malformed: readonly Error[];
  /** The jobs, by the names of their elections. */
  readonly jobs: ReadonlyMap<string, JobView>;
  /** One error per unreadable run record. Its election is listed without the job. */
  readonly malformedJobs: readonly Error[];
}

export interface ElectionItems {
  readonly leader?: Item | undefined;
  readonly run?: Item | undefined;
}

/** The attributes that {@link isRetired} reads. */
export const RETIREMENT = ['term', 'mark', ...REVIVING];

/** Whether the election's job was removed, and no term has started since. */
export function isRetired({ leader, run }: ElectionItems): boolean {
  if (run === undefined || !isRemoved({ ...run, mark: run.mark?.S ?? '' })) return false;
  return leader === undefined || Number(leader.term?.N) <= Number(run.term?.N);
}

export async function allElections(client: DynamoDBClient, tableName: string): Promise<ElectionScan> {
  const items = new Map<string, ElectionItems>();
  for await (const item of scanItems(client, tableName, RECORDS)) {
    items.set(nameOf(item), { ...items.get(nameOf(item)), [item.sk!.S!]: item });
  }
  const statuses: LeaderStatus[] = [];
  const closing = new Set<string>();
  const jobs = new Map<string, JobView>();
  const malformed: Error[] = [];
  const malformedJobs: Error[] = [];
  const now = Date.now();
  for (const [election, { leader, run }] of [...items].sort(([a], [b]) => compare(a, b))) {
    if (isRetired({ leader, run })) continue;
    let errors = malformed;
    try {
      checkName(election);
      const lease = leader && parseRecord(electionKeys(election), leader);
      statuses.push(leaderStatusOf(election, lease, now));
      if (isNotice(lease?.challenger)) closing.add(election);
      errors = malformedJobs;
      const record = run && parseRun(election, run);
      if (record && !isRemoved(record)) jobs.set(election, jobViewOf(jobStatusOf(record, lease, now), now));
    } catch (error) {
      errors.push(error as Error);
    }
  }
  return { statuses, closing, malformed, jobs, malformedJobs };
}

/** The names of all elections, except invalid ones. They include those whose job has not fired yet. */
export async function electionNames(client: DynamoDBClient, tableName: string): Promise<string[]> {
  const names = new Set<string>();
  for await (const item of scanItems(client, tableName, { ...RECORDS, keysOnly: true })) {
    const name = nameOf(item);
    if (isElectionName(name)) names.add(name);
  }
  return [...names].sort(compare);
}

const nameOf = (item: Item): string => item.pk!.S!.slice(PREFIX.length);
const compare = (a: string, b: string): number => (a < b ? -1 : a > b ? 1 : 0);
