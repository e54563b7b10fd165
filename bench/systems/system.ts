/** The interface of a candidate, through which the benchmark measures every system in the same way. */

const OTHER_CLIENTS = ['deliveryhero', 'dynamodb-lock-client', 'awslabs-loop', 'client-go-loop'] as const;
export const DYNAMODB_CLIENTS = ['tenure', ...OTHER_CLIENTS] as const;
/** The systems in the README's table, which are also measured with the default lease. */
export const HEADLINE_SYSTEMS = ['tenure', 'tenure-guardian', 'tenure-container', 'etcd'] as const;
export const SYSTEMS = [...HEADLINE_SYSTEMS, 'zookeeper', ...OTHER_CLIENTS] as const;
export type SystemName = (typeof SYSTEMS)[number];

export const hasGuardian = (system: SystemName): boolean =>
  system === 'tenure-guardian' || system === 'tenure-container';

export const TITLES: Readonly<Record<SystemName, string>> = {
  tenure: 'Tenure',
  'tenure-guardian': 'Tenure with `guardian` and `wake`',
  'tenure-container': 'the same in a container',
  etcd: 'etcd 3.7.5',
  zookeeper: 'ZooKeeper 3.9',
  deliveryhero: '@deliveryhero/dynamodb-lock 2.0.0',
  'dynamodb-lock-client': 'dynamodb-lock-client 0.7.3',
  'awslabs-loop': "a loop with awslabs' timings",
  'client-go-loop': "a loop with client-go's timings",
};

/** The settings of a candidate process, passed as its only argument. */
export interface Settings {
  readonly system: SystemName;
  readonly id: string;
  readonly name: string;
  readonly tableName: string;
  /** The proxy that counts this process's requests. */
  readonly endpoint: string;
  /** Of etcd or ZooKeeper, on loopback. */
  readonly port?: number | undefined;
  readonly leaseMs: number;
  readonly heartbeatMs: number;
  /** The folder in which the compared packages are installed. */
  readonly peers: string;
}

/** A candidate's events. Each call is recorded with its time. */
export interface CandidateEvents {
  /** It leads, and its work may start. */
  elected(): void;
  /** A heartbeat was answered. Only called by systems whose requests do not pass the proxy. */
  renewed?(): void;
  /** Its work has to stop. Not called by systems that give no warning before the term ends. */
  stopping(): void;
  /** It reports that it no longer leads. */
  lost(why: string): void;
}

export interface Candidate {
  /** Resigns now, and campaigns again later. */
  resign(): Promise<void>;
  /** Releases the lease as the library recommends for a shutdown, and stops campaigning. */
  close(): Promise<void>;
}

export type System = (settings: Settings, on: CandidateEvents) => Candidate;
