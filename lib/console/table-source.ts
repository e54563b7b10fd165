/**
 * A console source that reads the named or discovered elections of a table, and its pools and cells.
 *
 * The console writes only when a button is pressed. It scans for elections every 30 s, or every 10 s per MB if that is
 * longer, and reads each about three times per heartbeat. A visible page also reads:
 * - an election or a job: its checkpoint every 2 s;
 * - locks, and the overview: a scan of 4 MB at a time, which all windows share. Beside 100,000 keys of `Once` with
 *   small results, it takes 34 requests and about 20 s, and repeats after six minutes, as does the scan for elections;
 * - a lock's lookup: one `Query` every 2 s, and a `GetItem` for a key of `Once`. Without a key, about 100 reads every
 *   10 s;
 * - a cluster of ten members: about 20 read units a second;
 * - a pool's tasks: the list of pools and one `Query` per lane every 3 s, and up to 500 tasks every 10 s;
 * - a pool of shards: its plan every 3 s and, while lanes fail, another `Query` per lane and up to ten checkpoints;
 * - a cell: its snapshot, and then two reads of its log a second;
 * - the overview, for cells: a scan every 10 minutes, or every 30 s if it finds none, and up to 40 items of each every
 *   10 s;
 * - the overview, for a pool of 64 lanes with small payloads: about 4 units a second if idle, and at most about 25;
 * - the overview, for 30 pools: about 20 requests a second if idle, under 40 if busy, and about 60 at a peak. With more
 *   than four pools, a count can be three minutes old, and a new task can take seven minutes to be found.
 */

import { DynamoDBClient } from '@aws-sdk/client-dynamodb';
import { type Clock, realClock, sleep } from '../base/clock.js';
import { show, TenureError } from '../base/errors.js';
import { isClusterName } from '../base/option-checks.js';
import type { AnyDynamoDBClient } from '../dynamo/client.js';
import { Election } from '../election/election.js';
import { TABLE_UNRESPONSIVE } from '../http/api/table-errors.js';
import { OBSERVER_TIMINGS } from '../lease/timing.js';
import { isInternalElection, ownElectionsFirst } from '../names/elections.js';
import { lockStoredAs } from '../recipes/operator/table-scan.js';
import { registrarOf } from '../tasks/cluster/context.js';
import type { EmitEvent } from './console-events.js';
import { type Action, type ActionName, type ConsoleSource, ImpossibleAction } from './console-source.js';
import type { ReadHistory } from './earlier-terms.js';
import type { ElectionTracker } from './election-tracker.js';
import { READ_UNITS_PER_PAGE, REST_MS_PER_PAGE } from './lock-scan.js';
import { locksSummary, type OverviewView } from './overview-view.js';
import { tableTrouble } from './table-trouble.js';
import type { TasksQuery } from './tasks-view.js';
import { type CellCatalog, WatchedCells } from './watched-cells.js';
import { WatchedCluster } from './watched-cluster.js';
import { commandToBegin, describeFailure, WatchedElection } from './watched-election.js';
import { WatchedLocks } from './watched-locks.js';
import type { WatchedPool } from './watched-pool.js';

const DISCOVER_MS = 30_000;
const MAX_ELECTIONS = 200;

const isLock = (election: string): boolean => lockStoredAs(election) !== undefined;
/** Does not quote AWS, whose messages name roles and accounts. */
const unreadableHistory = (target: string): string =>
  `The table's stream cannot be read: \`tenure history ${target}\` shows why.`;

export interface Discovered {
  /** The elections of removed jobs, which are no longer shown. */
  readonly removed?: readonly string[];
  readonly elections: readonly string[];
  /** Those that have a registrar's election need not be listed. */
  readonly clusters: readonly string[];
  /** The cost of the scan that has found them. */
  readonly readUnits?: number;
}

export interface TableSourceOptions {
  readonly tableName: string;
  /** Default: a client configured from the environment. */
  readonly client?: AnyDynamoDBClient;
  /** The names, or a function that lists them, which is called at most every 30 seconds. */
  readonly elections: readonly string[] | (() => Promise<Discovered>);
  /** Default: no cells are shown. */
  readonly cells?: CellCatalog | undefined;
  /** Loads the terms from before the console started. Default: they are not shown. */
  readonly history?: ReadHistory;
  /** The flags that choose the table in the commands that the page shows, each after a space. Default: `--table`. */
  readonly tableFlags?: string;
  /** Shown in the page header. Default: the table's name. */
  readonly title?: string;
  /**
   * Set this if all candidates share the console's clock, to show their exact timestamps. Default `false`: events are
   * timed when the console observes them.
   */
  readonly oneClock?: boolean;
}

/** @throws TenureError `BadOption` for an invalid election name or an empty list */
export function tableSource(options: TableSourceOptions): TableSource {
  return new TableSource({ tableFlags: ` --table ${options.tableName}`, ...options });
}

export class TableSource implements ConsoleSource {
  readonly title: string;
  readonly actions: readonly ActionName[] = [
    'challenge',
    'transfer',
    'revoke',
    'pauseJob',
    'resumeJob',
    'runJob',
    'dismissJob',
    'revokeLock',
    'resolveKey',
    'forgetKey',
    'retry',
    'retryAll',
    'dismiss',
    'dismissAll',
    'cancel',
    'runNow',
    'pausePool',
    'resumePool',
  ];
  readonly toBegin: string;
  readonly clusters = {
    names: () => {
      const prefix = registrarOf('');
      const elections = [...this.#watches.keys()].filter((name) => name.startsWith(prefix));
      return [...new Set([...elections.map((name) => name.slice(prefix.length)), ...this.#discoveredClusters])];
    },
    read: async (name: string) => this.#cluster(name).read(),
  };
  readonly tasks = {
    read: async (query: TasksQuery) => (await this.#pool(query))?.read(query, this.options.tableFlags),
  };
  readonly checkpoint = async (name: string) => this.#watches.get(name)?.checkpoint?.read();
  readonly cell: WatchedCells | undefined;
  readonly locks: WatchedLocks;
  readonly firstLock: string | undefined;
  readonly #watches = new Map<string, WatchedElection>();
  readonly #clusters = new Map<string, WatchedCluster>();
  readonly #poolCounts = new Map<string, number>();
  readonly #stop = new AbortController();
  readonly #clock: Clock = realClock;
  #emit: EmitEvent = () => {};
  #discoveredClusters: readonly string[] = [];
  #scan: OverviewView['scan'] = {};
  /** The history is read by one reader at a time, because DynamoDB throttles a stream with more than two. */
  #loading: Promise<void> = Promise.resolve();

  constructor(private readonly options: TableSourceOptions & { readonly tableFlags: string }) {
    const { elections, tableName } = options;
    this.title = options.title ?? `table ${tableName}`;
    const [name = 'billing'] = typeof elections === 'function' ? [] : elections;
    this.toBegin = commandToBegin(name + options.tableFlags);
    this.cell = options.cells && new WatchedCells(options.cells, this.#table);
    const client = (options.client as DynamoDBClient | undefined) ?? new DynamoDBClient({});
    this.locks = new WatchedLocks({ tableName, client }, typeof elections === 'function');
    if (typeof elections === 'function') return;
    this.#scan = { value: 0 };
    if (!Array.isArray(elections) || elections.length === 0) {
      const expected = 'one name or more, or a function that finds them';
      throw new TenureError('BadOption', `\`elections\` must be ${expected}, but is ${show(elections)}.`);
    }
    if (elections.every(isLock)) this.firstLock = elections[0];
    for (const name of elections.filter((one) => !isLock(one)))
      this.#watches.set(name, new WatchedElection(this.#election(name), options));
  }

  start(emit: EmitEvent): void {
    this.#emit = emit;
    for (const watch of this.#watches.values()) watch.start(emit);
    this.#loadHistory([...this.#watches.keys()]);
    if (typeof this.options.elections === 'function') void this.#discover(this.options.elections);
  }

  async overview(): Promise<OverviewView> {
    const summaryOf = async (name: string) => {
      const cluster = this.#cluster(name);
      const [members, pools] = await Promise.all([cluster.memberCounts.read(), cluster.summary.read()]);
      return { name, members, pools };
    };
    const [clusters, cellTables = [], locks] = await Promise.all([
      Promise.all(this.clusters.names().filter(isClusterName).map(summaryOf)),
      this.cell?.list(),
      this.locks.list(),
    ]);
    const own = [...this.#watches].filter(([name]) => !isInternalElection(name));
    const elections = own.map(([, watch]) => watch.summary);
    const isNamed = typeof this.options.elections !== 'function';
    return {
      isNamed,
      trouble: this.#outage,
      scan: this.#scan,
      elections,
      clusters,
      cellTables,
      locks: locks && locksSummary(locks),
    };
  }

  /** The latest contact with the table decides, so that one slow or malformed record is no outage. */
  get #outage(): string | undefined {
    const [latest] = [...this.#watches.values()].map(({ contact }) => contact).sort((a, b) => b.at - a.at);
    const { trouble } = latest ?? this.#scan;
    return trouble?.includes(TABLE_UNRESPONSIVE) ? TABLE_UNRESPONSIVE : undefined;
  }

  /** An election's tracker, to which other sources can add their observations. */
  tracker(name: string): ElectionTracker | undefined {
    return this.#watches.get(name)?.tracker;
  }

  async act(action: Action): Promise<string> {
    if ('token' in action) return this.locks.act(action);
    if ('pool' in action) {
      const pool = await this.#pool(action);
      if (pool !== undefined) return pool.act(action);
      throw new ImpossibleAction(`The console does not watch a pool ${show(`${action.cluster}/${action.pool}`)}.`);
    }
    const watch = this.#watches.get(action.election);
    if (watch === undefined) throw new ImpossibleAction(`The console does not watch an election "${action.election}".`);
    switch (action.action) {
      case 'challenge':
        return watch.challenge(action.shown);
      case 'transfer':
        return watch.challenge(action.shown, action.id);
      case 'revoke':
        return watch.revoke(action);
      case 'pauseJob':
      case 'resumeJob':
      case 'runJob':
      case 'dismissJob':
        return watch.job.act(action);
      default:
        throw new ImpossibleAction(`"${action.action}" is available only for the local candidates of npm start.`);
    }
  }

  async close(): Promise<void> {
    this.#stop.abort();
    this.cell?.close();
    await Promise.all([...this.#watches.values(), ...this.#clusters.values()].map((watch) => watch.close()));
  }

  get #table(): Pick<TableSourceOptions, 'tableName' | 'client'> {
    const { tableName, client } = this.options;
    return { tableName, ...(client && { client }) };
  }

  #cluster(name: string): WatchedCluster {
    const cluster = this.#clusters.get(name) ?? new WatchedCluster({ ...this.#table, name }, this.#poolCounts);
    this.#clusters.set(name, cluster);
    return cluster;
  }

  async #pool({ cluster, pool }: Pick<TasksQuery, 'cluster' | 'pool'>): Promise<WatchedPool | undefined> {
    return this.clusters.names().includes(cluster) ? this.#cluster(cluster).pool(pool) : undefined;
  }

  #election(name: string): Election {
    return new Election({ name, ...this.#table, id: `console-${process.pid}`, ...OBSERVER_TIMINGS });
  }

  /** Reads the history once for all these elections, in the background. */
  #loadHistory(names: readonly string[]): void {
    const { history } = this.options;
    const { signal } = this.#stop;
    if (history === undefined || names.length === 0) return;
    for (const name of names) void this.#watches.get(name)!.showHistory('Loading earlier terms…');
    this.#loading = this.#loading.then(async () => {
      if (signal.aborted) return;
      const found = await history(names, signal).catch(() => unreadableHistory(names[0] + this.options.tableFlags));
      for (const name of names) {
        const watch = this.#watches.get(name);
        if (typeof found === 'string') void watch?.showHistory(`Earlier terms are not shown. ${found}`);
        else void watch?.showHistory(found.versions.get(name) ?? [], found.warning);
      }
    });
  }

  async #forget(name: string): Promise<void> {
    const watch = this.#watches.get(name);
    if (watch === undefined) return;
    this.#watches.delete(name);
    await watch.close();
    this.#emit({ is: 'election', election: name, at: this.#clock.now().wall, isRemoved: true });
  }

  async #discover(find: () => Promise<Discovered>): Promise<void> {
    let isFailing = false;
    const report = (message?: string) =>
      this.#emit({ is: 'trouble', election: '', at: this.#clock.now().wall, message });
    while (!this.#stop.signal.aborted) {
      let restMs = DISCOVER_MS;
      try {
        const { elections, clusters, removed = [], readUnits = 0 } = await find();
        restMs = Math.max(restMs, (readUnits / READ_UNITS_PER_PAGE) * REST_MS_PER_PAGE);
        for (const name of removed) await this.#forget(name);
        this.#discoveredClusters = clusters;
        const unwatched = elections.filter((name) => !this.#watches.has(name) && !isLock(name));
        const names = ownElectionsFirst(unwatched, (name) => name).slice(0, MAX_ELECTIONS - this.#watches.size);
        for (const name of names) {
          const watch = new WatchedElection(this.#election(name), this.options);
          this.#watches.set(name, watch);
          if (!this.#stop.signal.aborted) watch.start(this.#emit);
        }
        this.#loadHistory(names);
        this.#scan = {
          value: unwatched.filter((name) => !this.#watches.has(name) && !isInternalElection(name)).length,
        };
        if (isFailing) report();
        isFailing = false;
      } catch (error) {
        report(describeFailure(error));
        this.#scan = { trouble: tableTrouble(error, this.options.tableName, 'dynamodb:Scan on it') };
        isFailing = true;
      }
      await sleep(this.#clock, restMs, this.#stop.signal);
    }
  }
}
