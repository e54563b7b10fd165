/** A candidate of Tenure, etcd or ZooKeeper, as the benchmark of planned hand-overs drives it. */

/** The settings of a candidate process. */
export interface Task {
  readonly system: 'tenure' | 'etcd' | 'zookeeper';
  readonly id: string;
  readonly name: string;
  /** Of etcd or ZooKeeper, on loopback. */
  readonly port: number;
  /** The file of the entry `tenure` of a build. Default: the sources. */
  readonly entry?: string | undefined;
}

export const TABLE = 'planned';
export const CANDIDATES = 3;

export interface ContenderEvents {
  /** It is in line for the lease. */
  ready(): void;
  elected(): void;
  /** Its work has ended, and it is about to release the lease. */
  lost(): void;
}

export interface Contender {
  /** One conditional write. */
  write(): Promise<unknown>;
  /** The leader resigns, and campaigns again. */
  resign(): unknown;
  /** A standby asks the leader to hand over. */
  challenge?(): unknown;
}

export type StartContender = (task: Task, on: ContenderEvents) => Promise<Contender>;
