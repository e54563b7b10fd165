/** The storage interface of a cluster, implemented by `dynamodb.ts` and by the simulation. */
import type { TenureError } from '../../base/errors.js';
import type { Change } from './changes.js';
import type { MemberEntry } from './member.js';
import type { Override } from './override.js';

/**
 * A registrar's observations at the end of its term. Its successor continues these waits, so leases also end in a
 * cluster whose registrars last less than a lease.
 */
export interface Observations {
  /** For how many ms each version of a member's item had been observed, by `versionKey`. */
  readonly unchangedMs: ReadonlyMap<string, number>;
  /** For how many ms the brake had been engaged. */
  readonly brakedMs: number;
}

/** The result of a strongly consistent listing. */
export interface ClusterListing {
  /** The members, with overrides applied. */
  readonly entries: readonly MemberEntry[];
  /** By member id. */
  readonly overrides: ReadonlyMap<string, Override>;
  /** Undefined if no registrar has left any. */
  readonly observations?: Observations | undefined;
  /** One error per malformed item. */
  readonly malformed: readonly TenureError[];
}

/** Failed requests reject with a `TenureError`, as in `LeaseStore`, through which the leases themselves are written. */
export interface ClusterStore {
  /** @param id lists only the registrations under this id, and no overrides. Default: everything */
  list(id?: string): Promise<ClusterListing>;
  /** The number of registrations, including recently ended ones. Eventually consistent. */
  count(): Promise<number>;
  /**
   * Records on a member's item that this slot mentions it. An older slot never replaces a newer one.
   * @returns false if the item no longer exists, or only as one that a delayed registration has recreated
   */
  note(slot: number, change: Change): Promise<boolean>;
  /** Deletes the item of a member that has left, if its lease and logged state are unchanged. */
  remove(entry: MemberEntry): Promise<void>;
  /** Replaces the stored observations. The last write wins, because old observations stay true. */
  saveObservations(observations: Observations): Promise<void>;
  /**
   * The secret that authenticates the peers' datagrams.
   * @param candidate becomes the secret if there is none yet
   */
  secret(candidate: string): Promise<string>;
  /** Sets or clears the override for this id. The last write wins. */
  override(id: string, set: Omit<Override, 'id'> | undefined): Promise<void>;
}
