/** Reads a cluster's members, departures, registrar, brake and lanes. It reads only when a page asks. */

import type { AnyDynamoDBClient } from '../dynamo/client.js';
import { electionKeys } from '../lease/key.js';
import { Cluster } from '../tasks/cluster/cluster.js';
import { registrarOf } from '../tasks/cluster/context.js';
import { DepartureReader } from '../tasks/cluster/departures.js';
import { Expiry } from '../tasks/cluster/expiry.js';
import { HeartbeatTracker } from '../tasks/cluster/heartbeat-tracker.js';
import { isLive } from '../tasks/cluster/member.js';
import { listPools, Workforce } from '../tasks/workforce/index.js';
import { assignerElectionOf } from '../tasks/workforce/lanes/assigner-channel.js';
import { countFailures } from '../tasks/workforce/operator/overview.js';
import type { ClusterView, LeaderView, PoolView } from './cluster-view.js';
import { failingLanes, runsShards } from './failing-lanes.js';
import type { MemberCounts, PoolSummary } from './overview-view.js';
import { readPause } from './pause-view.js';
import { Sample } from './sample.js';
import { tableTrouble } from './table-trouble.js';
import { describeFailure } from './watched-election.js';
import { WatchedPool } from './watched-pool.js';

/** Requests within this time share one result. */
const FRESH_MS = 1_000;
/** Caps the count of open tasks per lane, and the overview's of failed ones, because counting reads them. */
const MAX_COUNTED = 100;
const SUMMARY_MS = 10_000;
/** A process registers its pool only once. */
const POOL_LOST =
  'The table no longer has this pool, so it was restored, replaced or edited. Workers that were already running take ' +
  'no tasks until you restart them.';

export class WatchedCluster {
  /** The pools for the overview. */
  readonly summary = new Sample({
    load: () => this.#summaries(),
    freshMs: () => SUMMARY_MS,
    describe: (error) => this.#trouble(error),
  });
  /** The members for the overview. */
  readonly memberCounts = new Sample({
    load: () => this.#countMembers(),
    freshMs: () => SUMMARY_MS,
    describe: (error) => this.#trouble(error),
  });
  readonly #departures = new Sample({
    load: () => this.#departureReader.read(),
    freshMs: () => FRESH_MS,
    describe: (error) => this.#trouble(error),
  });
  readonly #cluster: Cluster;
  readonly #departureReader: DepartureReader;
  readonly #expiry: Expiry;
  readonly #pools = new Map<string, WatchedPool>();
  /** The pools that the table had, and has not got back. */
  readonly #lost = new Set<string>();
  /** By election. A dead leader stays in its record until another replaces it. */
  readonly #leaders = new Map<string, HeartbeatTracker>();
  #brake = false;
  #reading: Promise<ClusterView> | undefined;
  #last: ClusterView | undefined;

  /**
   * @param poolCounts the number of pools in each cluster of the overview, which share its requests
   * @throws TenureError `BadOption` for an invalid cluster name
   */
  constructor(
    options: { readonly name: string; readonly tableName: string; readonly client?: AnyDynamoDBClient },
    private readonly poolCounts = new Map<string, number>(),
  ) {
    this.#cluster = new Cluster(options);
    this.#departureReader = new DepartureReader(this.#cluster.context);
    // The registrar does not publish the brake's state, so the console applies the same rule to its own observations.
    this.#expiry = new Expiry(this.#cluster.context);
    this.#cluster.on('brake', ({ on }) => {
      this.#brake = on;
    });
  }

  /** @throws TenureError if the members cannot be read */
  read(): Promise<ClusterView> {
    const { wall } = this.#cluster.context.clock.now();
    if (this.#last !== undefined && wall - this.#last.readAt < FRESH_MS) return Promise.resolve(this.#last);
    this.#reading ??= this.#fetch().finally(() => {
      this.#reading = undefined;
    });
    return this.#reading;
  }

  /** @returns undefined if the cluster has no such pool */
  async pool(name: string): Promise<WatchedPool | undefined> {
    const known = (await this.#currentPools()).find((pool) => pool.name === name);
    return known && this.#open(known);
  }

  async close(): Promise<void> {
    await Promise.all([...this.#pools.values()].map((pool) => pool.close()));
    await this.#cluster.close();
  }

  async #fetch(): Promise<ClusterView> {
    const { name, context } = this.#cluster;
    const [{ members, unreadable }, departures, registrar, pools] = await Promise.all([
      this.#members(),
      this.#departures.read(),
      this.#leader(registrarOf(name)),
      this.#listPools(),
    ]);
    const readAt = context.clock.now().wall;
    this.#last = { name, readAt, members, departures, unreadable, registrar, brake: this.#brake, pools };
    return this.#last;
  }

  async #members(): Promise<Pick<ClusterView, 'members' | 'unreadable'>> {
    const { store, clock } = this.#cluster.context;
    const { entries, overrides, malformed } = await store.list();
    const now = clock.now();
    this.#expiry.observe(entries, now);
    this.#expiry.due(entries, now);
    const members = entries.filter(isLive).map((entry) => ({
      ...entry.member,
      isSilent: this.#expiry.isOverdue(entry, now),
      why: overrides.get(entry.id)?.why,
    }));
    return { members, unreadable: malformed.length };
  }

  async #countMembers(): Promise<MemberCounts> {
    const { members } = await this.#members();
    return { all: members.length, silent: members.filter(({ isSilent }) => isSilent).length };
  }

  #trouble(error: unknown): string {
    return tableTrouble(error, this.#cluster.context.tableName, 'the permissions of cluster-observer');
  }

  async #leader(election: string): Promise<LeaderView | undefined> {
    const { leaseAt, clock, timings } = this.#cluster.context;
    const record = await leaseAt(electionKeys(election)).read();
    if (record?.holder === undefined) return undefined;
    const heartbeats = this.#leaders.get(election) ?? new HeartbeatTracker(timings.drift);
    this.#leaders.set(election, heartbeats);
    return heartbeats.isRenewing(record, clock.now()) ? { id: record.holder, since: record.acquiredAt } : undefined;
  }

  /** Lists the pools, and closes those that a restored or replaced table no longer has. */
  async #currentPools(): Promise<readonly { name: string; tableName: string }[]> {
    const opened = [...this.#pools];
    const pools = await listPools(this.#cluster);
    for (const [name, pool] of opened) {
      const { tableName } = pool.workforce.context;
      const isListed = pools.some((one) => one.name === name && one.tableName === tableName);
      if (isListed || this.#pools.get(name) !== pool) continue;
      this.#pools.delete(name);
      this.#lost.add(name);
      await pool.close();
    }
    for (const { name } of pools) this.#lost.delete(name);
    return pools;
  }

  async #listPools(): Promise<PoolView[]> {
    const pools = await this.#currentPools();
    const lost = [...this.#lost].map((name) => ({ name, lanes: [], trouble: POOL_LOST }));
    return [...(await Promise.all(pools.map((pool) => this.#pool(pool)))), ...lost];
  }

  #open(known: { name: string; tableName: string }): WatchedPool {
    const pool = this.#pools.get(known.name) ?? new WatchedPool(new Workforce({ cluster: this.#cluster, ...known }));
    this.#pools.set(known.name, pool);
    return pool;
  }

  async #summaries(): Promise<PoolSummary[]> {
    const pools = await this.#currentPools();
    this.poolCounts.set(this.#cluster.name, pools.length);
    const lost = [...this.#lost].map((name) => ({ name, trouble: POOL_LOST }));
    return [...(await Promise.all(pools.map((pool) => this.#summaryOf(pool)))), ...lost];
  }

  async #summaryOf({ name, tableName }: { name: string; tableName: string }): Promise<PoolSummary> {
    try {
      const pool = this.#open({ name, tableName });
      const [counts, paused, activity] = await Promise.all([
        countFailures(pool.workforce.context, MAX_COUNTED),
        readPause(pool.workforce),
        pool.activityAmong([...this.poolCounts.values()].reduce((sum, count) => sum + count)),
      ]);
      const failing = activity.workers.live > 0 ? await failingLanes(pool.workforce) : [];
      return { name, counts, paused, activity, runsShards: runsShards(pool.workforce), failingLanes: failing.length };
    } catch (error) {
      return { name, trouble: tableTrouble(error, tableName, 'the permissions of pool-operator') };
    }
  }

  /** Tasks are in a separate table. If it cannot be read, the rest of the cluster is still shown. */
  async #pool({ name, tableName }: { name: string; tableName: string }): Promise<PoolView> {
    try {
      const { workforce } = this.#open({ name, tableName });
      const [leader, lanes, counts, paused] = await Promise.all([
        this.#leader(assignerElectionOf(this.#cluster.name, name)),
        workforce.lanes({ max: MAX_COUNTED }),
        countFailures(workforce.context),
        readPause(workforce),
      ]);
      return { name, leader, lanes, counts, paused };
    } catch (error) {
      return { name, lanes: [], trouble: describeFailure(error) };
    }
  }
}
