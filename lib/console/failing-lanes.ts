/** Reads the failing and hung lanes of a pool of shards, and builds the commands that repair them. */
import { isTenureError } from '../base/errors.js';
import { commandWith, quoted } from '../base/shell.js';
import type { LaneView, Workforce } from '../tasks/workforce/index.js';
import { useOfPlan } from '../tasks/workforce/lanes/pool-use.js';
import { tableTrouble } from './table-trouble.js';
import type { FailingLane, FailingLanes } from './tasks-view.js';

/** Each listed lane takes two reads. */
const MAX_LISTED = 10;
const MAX_CHECKPOINT_CHARS = 500;

/** By the last plan that was read. */
export function runsShards({ context: { plans } }: Workforce): boolean {
  return plans.lastSeen !== undefined && useOfPlan(plans.lastSeen) === 'shards';
}

/** Takes a query per lane only if a worker has reported a failure. @throws TenureError */
export async function failingLanes(workforce: Workforce): Promise<LaneView[]> {
  const { plans } = workforce.context;
  if (plans.lastSeen !== undefined && useOfPlan(plans.lastSeen) === 'tasks') return [];
  const { acks } = await plans.readWithAcks();
  if (![...acks.values()].some((ack) => ack.failingLanes?.length || ack.hungLanes?.length)) return [];
  return (await workforce.lanes({ max: 1 })).filter(({ isFailing }) => isFailing);
}

/** @param flags those that choose the table, each after a space. @throws TenureError unless only a checkpoint is unreadable */
export async function readFailingLanes(workforce: Workforce, flags: string): Promise<FailingLanes> {
  const lanes = await failingLanes(workforce);
  const listed = await Promise.all(lanes.slice(0, MAX_LISTED).map((lane) => describeLane(workforce, lane, flags)));
  return { count: lanes.length, listed };
}

async function describeLane(workforce: Workforce, lane: LaneView, flags: string): Promise<FailingLane> {
  const { number, owner, isHung } = lane;
  const { cluster, pool } = workforce.context;
  const { json, trouble } = await readCheckpoint(workforce, number);
  const isLong = json !== undefined && json.length > MAX_CHECKPOINT_CHARS;
  const checkpoint = isLong ? `${json.slice(0, MAX_CHECKPOINT_CHARS)}…` : json;
  const shown = { number, owner, isHung, checkpoint, ...(trouble !== undefined && { trouble }) };
  const name = `${cluster.name}/${pool}/${number}`;
  if (isHung) return { ...shown, remedy: 'evict', command: commandWith('member down', [cluster.name, owner!], flags) };
  if (trouble !== undefined || isLong)
    return { ...shown, remedy: 'read', command: commandWith('checkpoint get', [name], flags) };
  const next = /^\d+$/.test(json ?? '') ? Number(json) + 1 : undefined;
  const canAdvance = Number.isSafeInteger(next);
  // The placeholder is no JSON, so the command refuses it.
  const value = canAdvance ? `${next}` : 'NEW_VALUE';
  const expect = json === undefined ? '' : ` --expect ${quoted(json)}`;
  const command = commandWith('checkpoint set', [name, value], expect + flags);
  return { ...shown, remedy: canAdvance ? 'advance' : 'replace', command };
}

async function readCheckpoint(workforce: Workforce, lane: number): Promise<{ json?: string; trouble?: string }> {
  try {
    return { json: JSON.stringify((await workforce.lane(lane).checkpointStatus()).value) };
  } catch (error) {
    if (isTenureError(error, 'MalformedRecord')) return { trouble: 'It is damaged.' };
    return { trouble: tableTrouble(error, workforce.context.cluster.tableName, 'the permissions of pool-operator') };
  }
}
