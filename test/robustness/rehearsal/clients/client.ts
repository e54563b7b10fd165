/** What the rehearsal does with each protocol's stock client. */
import type { SeededRandom } from '../../../../lib/base/seeded-random.js';
import type { ProtocolName } from '../../../../lib/names/protocols.js';

/** Every key is `<folder>/<name>`. */
export const FOLDERS = ['data', 'blobs', 'own'] as const;
export type Key = `${(typeof FOLDERS)[number]}/${string}`;

/** Both methods reject if the lock was lost. */
export interface Lock {
  renew(): Promise<unknown>;
  write(value: string): Promise<unknown>;
}

/** It sends each request once, so that every refusal shows. */
export interface Client {
  create(key: Key, value: string): Promise<unknown>;
  put(key: Key, value: string): Promise<unknown>;
  remove(key: Key): Promise<unknown>;
  /** Reads every value of `data`, and returns their number. */
  readAll(): Promise<number>;
  /** Resolves when the watch is established. It is resumed after a lost connection. */
  watch(key: Key, onValue: (value: string) => void): Promise<unknown>;
  lock(key: Key, ttlS: number): Promise<Lock>;
  close(): void;
}

export interface Connection {
  /** The load balancer's address, and its ports in the order of the protocol's. */
  readonly host: string;
  readonly ports: readonly number[];
  /** ZooKeeper's session timeout. */
  readonly ttlS: number;
  /** Called when a session or a watch loses its connection. */
  readonly onDisconnect?: (why: unknown) => void;
}

export interface ProtocolClients {
  connect(connection: Connection): Promise<Client>;
  /** Whether an error says that the quota is used up, or that too many writes wait. */
  isFull(error: unknown): boolean;
  isBusy(error: unknown): boolean;
  /** How many clients read everything at the same time. */
  readonly readers: number;
  /** How many small keys the state has, besides the large ones that fill it. */
  readonly smallKeys: number;
  /** The size of those. */
  readonly documentBytes: number;
  /** Adds what the state has besides keys. */
  populate?(connection: Connection): Promise<void>;
  /** Heavy clients that only this protocol has, by the names of their phases. */
  readonly phases?: Readonly<Record<string, (connection: Connection, random: SeededRandom) => Promise<void>>>;
}

export const clientsOf = async (protocol: ProtocolName): Promise<ProtocolClients> =>
  (
    await {
      zookeeper: () => import('./zookeeper.js'),
      etcd: () => import('./etcd.js'),
      registry: () => import('./registry.js'),
    }[protocol]()
  ).clients;
