/**
 * What a function does for a cluster once a minute: it counts members and tasks, for metrics, and is the registrar where no member
 * is. And it expires members whose ECS task has stopped.
 */

import { sleep } from '../base/clock.js';
import { brake, isMissing } from '../cluster/brake.js';
import type { Cluster } from '../cluster/cluster.js';
import type { ClusterContext } from '../cluster/context.js';
import { type Entry, isLive } from '../cluster/member.js';
import { Registrar, registrarElection } from '../cluster/registrar.js';
import { ownId } from '../election/candidate-id.js';
import { asTenureError } from '../election/request.js';
import { waitMs } from '../lease/timing.js';
import { listPools, Workforce } from '../workforce/workforce.js';
import { belongsTo } from './task-stopped.js';

/** After so many periods without a heartbeat, a member is a suspect: `discover` leaves it out by then. */
const SILENT_PERIODS = 2;
/** For so long a dead task is counted: an alarm that has rung is quiet after it. */
const DEAD_FOR_MS = 3_600_000;
const MOST_DEAD = 100;

/** One pool, counted. */
interface CountedPool {
  readonly name: string;
  readonly lanesUnowned: number;
  readonly openTasks: number;
  /** For how long the oldest open task is due, in ms. */
  readonly oldestMs: number;
  /** Tasks that were given up within the last hour, because too many workers had died at them. */
  readonly deadTasks: number;
}

/** A cluster, counted. */
export interface CountedCluster {
  readonly members: number;
  /** Members that have missed two heartbeats. */
  readonly suspects: number;
  /** Members that have sent none for a whole lease, and were not expired. */
  readonly silent: number;
  /** More are silent than the registrar takes for dead. */
  readonly isBraked: boolean;
  readonly pools: readonly CountedPool[];
}

/**
 * Counts members and tasks. Whether a member is silent it tells by comparing wall clocks, so that is a hint.
 *
 * @throws TenureError `RequestFailed`, or a permanent failure. A pool that cannot be read is an `error` event of the cluster, and left out
 */
export async function countCluster(cluster: Cluster): Promise<CountedCluster> {
  const { store, clock, timings, emitter } = cluster.context;
  const { entries, malformed } = await store.list();
  for (const error of malformed) emitter.emit('error', error);
  const now = clock.now().wall;
  const held = entries.filter(isLive);
  const silentFor = (limitMs: (record: Entry['record']) => number): number =>
    held.filter(({ record }) => now - record.renewedAt > limitMs(record)).length;
  const silent = silentFor(({ leaseMs }) => waitMs(leaseMs, timings.drift));
  const missing = held.filter(({ record }) => isMissing(now - record.renewedAt, record.leaseMs)).length;
  const { since } = brake({ silent, missing, held: held.length, spent: 0, now, waitMs: timings.leaseMs }, undefined);
  return {
    members: held.length,
    suspects: silentFor(({ renewMs }) => SILENT_PERIODS * renewMs),
    silent,
    isBraked: since !== undefined,
    pools: await countPools(cluster),
  };
}

async function countPools(cluster: Cluster): Promise<CountedPool[]> {
  const counted: CountedPool[] = [];
  for (const { name, tableName } of await listPools(cluster)) {
    const pool = new Workforce({ cluster, name, tableName });
    try {
      const since = cluster.context.clock.now().wall - DEAD_FOR_MS;
      const [lanes, dead] = await Promise.all([pool.lanes(), pool.context.tasks.dead(since, MOST_DEAD)]);
      counted.push({
        name,
        lanesUnowned: lanes.filter(({ owner }) => owner === undefined).length,
        openTasks: lanes.reduce((sum, { open }) => sum + open, 0),
        oldestMs: Math.max(0, ...lanes.map(({ oldestMs }) => oldestMs)),
        deadTasks: dead.length,
      });
    } catch (cause) {
      cluster.context.emitter.emit('error', asTenureError(cause, `Counting pool "${name}"`));
    } finally {
      await pool.close();
    }
  }
  return counted;
}

/**
 * Is the registrar if no member is: until `signal` aborts, or the cluster has no members and its log says so.
 *
 * @returns whether it was: not in an empty cluster
 * @throws TenureError `RequestFailed`, or a permanent failure
 */
export async function keepRegistry({ context }: Cluster, signal: AbortSignal): Promise<boolean> {
  if ((await context.store.list()).entries.length === 0) return false;
  const election = registrarElection(context, ownId());
  try {
    const { led } = await election.tryRun(
      async (leadership) => {
        await Promise.race([new Registrar(context, leadership).run(), emptied(context, leadership.signal)]);
      },
      { signal },
    );
    return led;
  } finally {
    await election.close();
  }
}

/** Resolves when the cluster has no items of members any more: the registrar removes them once their leaving is in the log. */
async function emptied({ store, clock, timings }: ClusterContext, signal: AbortSignal): Promise<void> {
  let isEmpty = false;
  while (!isEmpty && !signal.aborted) {
    await sleep(clock, timings.renewMs, signal);
    // What cannot be read now is looked at again. The registrar's own rounds report it.
    isEmpty = await store.list().then(
      ({ entries }) => entries.length === 0,
      () => false,
    );
  }
}

/**
 * Expires the members of an ECS task that is proved dead: the others need not wait for the end of their leases.
 * @returns their ids
 * @throws TenureError `RequestFailed`, or a permanent failure
 */
export async function expireMembersOf({ context }: Cluster, taskId: string): Promise<string[]> {
  const { store, leaseAt, clock } = context;
  const { entries } = await store.list();
  const at = Math.round(clock.now().wall);
  const dead = entries.filter(({ id, record }) => record.holder !== undefined && belongsTo(id, taskId));
  const expired = dead.map(async ({ id, place, record }) => {
    const { applied } = await leaseAt(place).expire({ seen: record, at });
    return applied ? [id] : []; // else a last heartbeat has just landed, and its lease has to run out
  });
  return (await Promise.all(expired)).flat();
}
