/** What every part of one cluster is given: its options, checked, and its effects on the world. */

import { type Clock, realClock } from '../base/clock.js';
import { show } from '../base/errors.js';
import { bad, checkKeys, wholeMs } from '../base/option-checks.js';
import { type Chance, realChance } from '../base/random.js';
import type { OpenSocket } from '../base/udp.js';
import { type AnyDynamoDBClient, type Lent, lendClient } from '../dynamo/client.js';
import type { GivenEffects } from '../election/context.js';
import { DynamoLeaseStore } from '../lease/dynamodb.js';
import { clusterKey, electionPlace, type Place } from '../lease/key.js';
import type { LeaseStore } from '../lease/store.js';
import { resolveTimings, type Timings } from '../lease/timing.js';
import { DynamoLogStore } from '../log/dynamodb.js';
import type { LogStore } from '../log/store.js';
import { DynamoClusterStore } from './dynamodb.js';
import { ClusterEmitter } from './events.js';
import type { ClusterStore } from './store.js';

/** How many slots the log of changes has. It must never change: the places of the slots come from it. */
const RING = 4096;

/** The least time that a request of the registrar, or of a watcher, is given with its second try. */
const PATIENCE_MS = 3_000;

/** The options of a {@link Cluster}. Only `name` and `tableName` are needed. */
export interface ClusterOptions {
  /** The name of the cluster: 1 to 56 letters, digits, `.`, `_`, `-`. */
  readonly name: string;
  /** The DynamoDB table (`pk`, `sk`, both text), or its ARN. It may be the table of your elections. */
  readonly tableName: string;
  /** Your `DynamoDBClient` or `DynamoDBDocumentClient`, used as an election uses it. Default: one by the SDK's configuration. */
  readonly client?: AnyDynamoDBClient | undefined;
  /**
   * After how long without a heartbeat a member counts as gone, in ms: 100 to 900 000. Default 30 000. Give all members the same one; it
   * may differ during a deployment.
   */
  readonly leaseMs?: number | undefined;
  /** How often a member renews its lease, in ms. Default `leaseMs * 0.3` (9 000). Each heartbeat is one write unit. */
  readonly renewMs?: number | undefined;
  /** By what part of a lease any clock may err: 0.0001 to 0.25. Default 0.01. **The same for all members.** */
  readonly drift?: number | undefined;
  /**
   * How often the registrar looks at the members, and each watcher at the log, in ms: 10 to a fifth of `leaseMs`, and 60 000 at most.
   * Default 1 000, or a tenth of a shorter lease than 10 000.
   */
  readonly pollMs?: number | undefined;
}

/** Replaces what reaches the world, for simulations and tests. */
export interface ClusterEffects {
  readonly clock: Clock;
  readonly chance: Chance;
  readonly store: ClusterStore;
  readonly log: Pick<LogStore, 'ring' | 'put' | 'read'>;
  /** The lease of a member, or of the registrar's office. */
  readonly leaseAt: (place: Place) => LeaseStore;
  /** Where peers send and hear datagrams. Default: UDP. */
  readonly openSocket?: OpenSocket | undefined;
}

/** One cluster, as one process sees it. */
export interface ClusterContext extends ClusterEffects {
  readonly name: string;
  readonly tableName: string;
  readonly client: AnyDynamoDBClient | undefined;
  readonly timings: Timings;
  readonly pollMs: number;
  readonly emitter: ClusterEmitter;
  /** Each says whether the peers of a membership suspect this incarnation: a hint where one is to be chosen, and nothing more. */
  readonly doubts: Set<(incarnation: string) => boolean>;
  /** Given back when the cluster is closed; undefined in a simulation. */
  readonly lent: Lent | undefined;
  /** For the election of the registrar, which has a client of its own outside of a simulation. */
  readonly ofElection: GivenEffects;
}

export const isDoubted = ({ doubts }: Pick<ClusterContext, 'doubts'>, incarnation: string): boolean =>
  [...doubts].some((suspects) => suspects(incarnation));

/** The election whose leader keeps the log. Any member may stand. */
export const registrarOf = (cluster: string): string => `cluster.${cluster}`;

/** @throws TenureError `BadOption`: what was expected, what came, what to do */
export function clusterContext(options: ClusterOptions, effects?: ClusterEffects): ClusterContext {
  checkKeys('A Cluster', options, ['name', 'tableName', 'client', 'leaseMs', 'renewMs', 'drift', 'pollMs']);
  const { name, tableName, client, leaseMs = 30_000, renewMs, drift } = options;
  if (typeof name !== 'string' || !/^[A-Za-z0-9._-]{1,56}$/.test(name)) {
    throw bad('`name`', '1 to 56 letters, digits, `.`, `_` or `-`', name);
  }
  if (typeof tableName !== 'string' || tableName === '') {
    throw bad('`tableName`', 'the name or ARN of a DynamoDB table', tableName);
  }
  if (client !== undefined && typeof (client as { send?: unknown } | null)?.send !== 'function') {
    throw bad('`client`', 'a DynamoDBClient or DynamoDBDocumentClient', client);
  }
  const timings = resolveTimings({ leaseMs, renewMs, drift });
  const { pollMs = Math.max(10, Math.min(1000, Math.floor(leaseMs / 10))) } = options;
  wholeMs('pollMs', pollMs, 10, Math.min(60_000, Math.floor(leaseMs / 5)));
  const common = { name, tableName, client, timings, pollMs, emitter: new ClusterEmitter(), doubts: new Set<never>() };
  if (effects !== undefined) {
    const { clock, chance, leaseAt } = effects;
    const ofElection = { clock, chance, store: leaseAt(electionPlace(registrarOf(name))) };
    return { ...common, ...effects, lent: undefined, ofElection };
  }
  // Heartbeats have limits of their own. All else is patient: no lease counts from it.
  const requestTimeoutMs = Math.max(PATIENCE_MS, timings.requestTimeoutMs);
  const lent = lendClient({ tableName, requestTimeoutMs, client });
  const ofLog = { title: `cluster ${show(name)}`, pk: clusterKey(name) };
  return {
    ...common,
    clock: realClock,
    chance: realChance,
    store: new DynamoClusterStore(lent.client, tableName, name),
    log: new DynamoLogStore(lent.client, tableName, ofLog, RING),
    leaseAt: (place) => new DynamoLeaseStore(lent.client, tableName, place),
    lent,
    ofElection: {},
  };
}
