/** The messages between `workers.ts` and its processes. */

export const LEASE_MS = 30_000;
export const LANES = 12;

export interface WorkerTask {
  readonly system: 'lanes' | 'tasks' | 'zookeeper' | 'etcd' | 'bullmq';
  /** Whether a member of Tenure joins with `guardian` and `wake`. */
  readonly isGuarded: boolean;
  /** The name of the cluster, node, key or queue. */
  readonly name: string;
  /** The order in which the processes have started. */
  readonly index: number;
  /** The port of the system's server. */
  readonly port: number;
  /** The folder of the compared packages. */
  readonly peers: string;
}

export interface Report {
  readonly is: 'ready' | 'holds' | 'drops' | 'noticed';
  /** The lane, task or job. */
  readonly unit: string;
  readonly at: number;
}
