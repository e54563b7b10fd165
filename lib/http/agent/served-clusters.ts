/**
 * The clusters that an agent serves. Each is opened on demand and shared by all requests, so table reads do not grow
 * with clients.
 */

import { advisedFlags } from '../../base/advised-command.js';
import { BoundedMap } from '../../base/bounded-map.js';
import { isTransient, show } from '../../base/errors.js';
import type { ReadonlyLatch } from '../../base/latch.js';
import { checkName } from '../../base/option-checks.js';
import type { ClusterContext } from '../../tasks/cluster/context.js';
import { Cluster, type Target } from '../../tasks/cluster/index.js';
import type { Presence } from '../../tasks/cluster/presence.js';
import { snapshotOf, Watcher } from '../../tasks/cluster/watch.js';
import { tasksTableOf, Workforce } from '../../tasks/workforce/workforce.js';
import { Problem } from '../api/problem.js';
import type { ApiTable } from '../api/table.js';

/** Beyond this many open clusters, the least recently used idle one is closed. */
const MAX_OPEN = 64;
/** How many recently picked members are remembered, so that a client can report one as failed. */
const MAX_TARGETS = 1_024;

export interface ClusterSettings {
  /** Default: all. */
  readonly clusters: readonly string[] | undefined;
  readonly report: (error: unknown) => void;
}

export class ServedCluster {
  readonly cluster: Cluster;
  readonly reads: SharedReads;
  /** The reference count. */
  users = 0;
  readonly #pools = new Map<string, Workforce>();
  readonly #targets = new BoundedMap<string, Target>(MAX_TARGETS);

  constructor({ tableName, client, drift }: ApiTable, name: string, report: (error: unknown) => void) {
    this.cluster = new Cluster({ name, tableName, client, drift });
    this.cluster.on('error', report);
    this.reads = new SharedReads(this.cluster.context, this.cluster.presence);
  }

  /**
   * Picks a member with `Cluster.discover`.
   * @param failed the incarnation of a member that failed to respond
   */
  async discover(zone: string | undefined, failed: string | undefined): Promise<Target | undefined> {
    if (failed !== undefined) this.#targets.get(failed)?.failed();
    const target = await this.cluster.discover({ zone });
    if (target === undefined) return undefined;
    this.#targets.set(target.member.incarnation, target);
    return target;
  }

  /** @throws Problem `NoTask` if the pool does not exist */
  async pool(name: string): Promise<Workforce> {
    const known = this.#pools.get(name);
    if (known !== undefined) return known;
    const opened = await openPool(this.cluster, name);
    const pool = this.#pools.get(name) ?? opened; // a concurrent request may have opened it first
    if (pool !== opened) void opened.close();
    this.#pools.set(name, pool);
    return pool;
  }

  async close(): Promise<void> {
    await Promise.all([...this.#pools.values()].map((pool) => pool.close()));
    await this.cluster.close();
  }
}

/** @throws Problem `NoTask` if the pool does not exist, so that a typo does not create one */
export async function openPool(cluster: Cluster, name: string): Promise<Workforce> {
  const tableName = await tasksTableOf(cluster, name);
  if (tableName !== undefined) return new Workforce({ cluster, name, tableName });
  const detail =
    `Pool ${show(name)} does not exist in cluster ${show(cluster.name)}. No request creates a pool. Create it with its ` +
    `first task: tenure submit ${cluster.name}/${name} PAYLOAD --tasks-table TABLE${advisedFlags()}`;
  throw new Problem(404, 'NoTask', detail);
}

export class ServedClusters {
  readonly #served: ReadonlySet<string> | undefined;
  /** In order of use, most recent last. */
  readonly #open = new Map<string, ServedCluster>();

  /** @throws TenureError `BadOption` */
  constructor(
    private readonly table: ApiTable,
    private readonly settings: ClusterSettings,
  ) {
    this.#served = settings.clusters && new Set(settings.clusters.map(checkName));
  }

  /** @throws Problem `NotFound` for a cluster that is not served */
  check(name: string): void {
    if (this.#served === undefined || this.#served.has(name)) return;
    const served = [...this.#served].map((one) => show(one)).join(', ') || 'none';
    throw new Problem(404, 'NotFound', `Cluster ${show(name)} is not served here. Served clusters: ${served}.`);
  }

  async use<T>(name: string, run: (served: ServedCluster) => Promise<T>): Promise<T> {
    this.check(name);
    const served = this.#open.get(name) ?? new ServedCluster(this.table, name, this.settings.report);
    this.#open.delete(name);
    this.#open.set(name, served);
    served.users += 1;
    try {
      return await run(served);
    } finally {
      served.users -= 1;
      this.#evict();
    }
  }

  async close(): Promise<void> {
    await Promise.all([...this.#open.values()].map((served) => served.close()));
  }

  #evict(): void {
    if (this.#open.size <= MAX_OPEN) return;
    const [name, idle] = [...this.#open].find(([, { users }]) => users === 0) ?? [];
    if (name === undefined) return;
    this.#open.delete(name);
    void idle!.close();
  }
}

/** How long new watchers share one initial snapshot. Each catches up from the log. */
const INITIAL_READS_MS = 10_000;

type Reads = Map<unknown, Promise<unknown>>;

/** Shares the reads of a cluster among all of its watchers. */
class SharedReads {
  /** The log reads of the current poll interval, by slot. */
  readonly #log: Reads = new Map();
  /** The initial reads that new watchers share. */
  #initial = { at: Number.NEGATIVE_INFINITY, reads: new Map() as Reads };

  constructor(
    private readonly context: ClusterContext,
    private readonly presence: Presence,
  ) {}

  /** Throws on a permanent error in reading the log. Transient errors are left to the watcher's retries. */
  async check(): Promise<void> {
    try {
      await this.#initialRead('check', () => this.context.log.read(1));
    } catch (error) {
      if (!isTransient(error)) throw error;
    }
  }

  /**
   * The changes for one watcher.
   * @param after the cursor to resume from, or undefined to start with the current members
   * @param onCaughtUp called when the watcher reaches the end of the log
   */
  watch(after: number | undefined, stop: ReadonlyLatch, onCaughtUp = () => {}) {
    const { log, clock, pollMs } = this.context;
    const shared: typeof log = {
      ring: log.ring,
      put: (slot, options) => log.put(slot, options),
      read: async (slot, options) => {
        const read = () => log.read(slot, options);
        if (!options?.eventual) return read();
        if (!this.#log.has(slot)) clock.after(pollMs, () => this.#log.delete(slot));
        const found = await once(this.#log, slot, read);
        if (found === undefined || found.slot < slot) onCaughtUp();
        return found;
      },
    };
    const own = () => snapshotOf(this.context);
    const snapshot = after === undefined ? () => this.#initialRead('members', own) : own;
    return new Watcher({ ...this.context, log: shared }, stop, this.presence, snapshot).watch(after);
  }

  #initialRead<T>(what: string, read: () => Promise<T>): Promise<T> {
    const now = this.context.clock.now().mono;
    if (now - this.#initial.at >= INITIAL_READS_MS) this.#initial = { at: now, reads: new Map() };
    return once(this.#initial.reads, what, read);
  }
}

/** Memoises a read. Failures are not cached. */
function once<T>(reads: Reads, what: unknown, read: () => Promise<T>): Promise<T> {
  const cached = reads.get(what) as Promise<T> | undefined;
  if (cached !== undefined) return cached;
  const reading = read();
  reads.set(what, reading);
  reading.catch(() => reads.delete(what));
  return reading;
}
