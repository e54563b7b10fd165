/** The items of one cluster, as an interface: `dynamodb.ts` is the one that ships, a simulation brings its own. */
import type { TenureError } from '../base/errors.js';
import type { Change } from './changes.js';
import type { Entry } from './member.js';
import type { Override } from './override.js';

/** What one strongly consistent look shows. */
export interface Listed {
  /** The members, with what operators have set. */
  readonly entries: readonly Entry[];
  /** By the ids of members. */
  readonly overrides: ReadonlyMap<string, Override>;
  /** One for each item that cannot be read. */
  readonly malformed: readonly TenureError[];
}

/** What cannot be reached rejects with a `TenureError`, as of a `LeaseStore`. The leases themselves are written through that. */
export interface ClusterStore {
  /** @param id only the registrations under this id, of which there are few, and no overrides. Default: all */
  list(id?: string): Promise<Listed>;
  /** How many registrations there are, some of which may have just ended. Eventually consistent. */
  count(): Promise<number>;
  /**
   * Notes on a member's item that this slot names it. An older note never replaces a newer one.
   * @returns false if there is no such item any more
   */
  note(slot: number, change: Change): Promise<boolean>;
  /** Removes the item of a member that has left, if lease and note are still as they were seen. */
  remove(entry: Entry): Promise<void>;
  /**
   * The secret by which the peers of this cluster know each other's datagrams.
   * @param drawn becomes the secret if there is none yet
   */
  secret(drawn: string): Promise<string>;
  /** Sets the status of this id, or takes that back. The last one wins. */
  override(id: string, set: Omit<Override, 'id'> | undefined): Promise<void>;
}
