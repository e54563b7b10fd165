/**
 * A pool's plan on DynamoDB: one item for the plan, replaced as a whole, and one for each worker's acknowledgement.
 * They share a key prefix, so the assigner reads them with one query.
 */

import { DeleteItemCommand, GetItemCommand } from '@aws-sdk/client-dynamodb';
import { isTenureError, show, type TenureError } from '../../../base/errors.js';
import { tryParseJson } from '../../../base/json-text.js';
import { sendUpdate } from '../../../dynamo/conditional-update.js';
import { absent, atMost, below, either, is, present, shapeOf, type Update } from '../../../dynamo/expression.js';
import { withClassifiedErrors } from '../../../dynamo/failure.js';
import { type Item, keyOf } from '../../../dynamo/item.js';
import { itemsWithPrefix } from '../../../dynamo/paging.js';
import {
  type Attributes,
  flag,
  integer,
  malformed,
  optional,
  parse,
  required,
  text,
  time,
} from '../../../dynamo/schema.js';
import { type Sender, sendCommand } from '../../../dynamo/send.js';
import { clusterKey } from '../../../lease/key.js';
import type { Claimants, Lane, LanePlan, PlanWithAcks, Takeover, WorkerAck } from './plan.js';

/** The plan format that this version reads and writes. */
const FORMAT = 1;

const POOL_PREFIX = 'pool#';

const PLAN: Attributes = {
  format: required(integer(1, FORMAT)),
  rev: required(integer(1)),
  term: required(integer(0)),
  leaseMs: required(integer(1)),
  table: required(text(3, 255)),
  lanes: required(text(2, 200_000)),
  expiring: optional(flag),
  claimants: optional(text(2, 200_000)),
  retakenAt: optional(time),
  retakes: optional(integer(0)),
  savedMs: optional(integer(0)),
  use: optional(text(1, 16)),
  checkpointsMark: optional(text(1, 128)),
};
/** The stored names of `seq`, `ackedRevision` and `busyLanes`. */
const WORKER: Attributes = {
  nth: required(integer(1)),
  followed: required(integer(0)),
  atWork: required(text(2, 10_000)),
  failing: optional(text(2, 10_000)),
  hung: optional(text(2, 10_000)),
  hasTasks: optional(flag),
  wakeAt: optional(text(1, 300)),
};

const isNumbers = (value: unknown): value is number[] => Array.isArray(value) && value.every(Number.isSafeInteger);

/**
 * The stored form of the lanes, each as `[owner index, token, drain]`. It is compact because every worker reads it
 * every second.
 */
function isLanes(value: unknown): value is { owners: string[]; lanes: [number, number, number?][] } {
  const { owners, lanes } = Object(value) as Record<string, unknown>;
  const isLane = (lane: unknown) => isNumbers(lane) && (lane.length === 2 || lane.length === 3);
  return (
    Array.isArray(owners) &&
    owners.every((owner) => typeof owner === 'string') &&
    Array.isArray(lanes) &&
    lanes.every(isLane)
  );
}

/** The stored form of the claimants, each as `[name, isReady, wakeAt]`. */
type StoredClaimants = Omit<Claimants, 'workers'> & { workers: [string, boolean, string?][] };

function isClaimants(value: unknown): value is StoredClaimants {
  const { rev, token, workers } = Object(value) as Record<string, unknown>;
  const isWorker = (worker: unknown) =>
    Array.isArray(worker) && /^string,boolean(,string)?$/.test(worker.map((field) => typeof field).join());
  return isNumbers([rev, token]) && Array.isArray(workers) && workers.every(isWorker);
}

/** Identifies a pool within the cluster's table. */
export interface PoolPlace {
  readonly tableName: string;
  readonly cluster: string;
  readonly pool: string;
}

/** Reads are strongly consistent. Failed requests and malformed items reject with a `TenureError`. */
export class PlanStore {
  readonly #title: string;
  #lastSeen: LanePlan | undefined;

  constructor(
    private readonly client: Sender,
    private readonly place: PoolPlace,
  ) {
    this.#title = `plan of pool ${show(place.pool)} in cluster ${show(place.cluster)}`;
  }

  /** The plan as this process last read it. It outlasts the replacement of the cluster's table by an empty one. */
  get lastSeen(): LanePlan | undefined {
    return this.#lastSeen;
  }

  async read(): Promise<LanePlan | undefined> {
    const item = await this.#planItem();
    return item && this.#see(item);
  }

  #see(item: Item): LanePlan {
    this.#lastSeen = planOf(this.#title, item);
    return this.#lastSeen;
  }

  /** The pool's tasks table, also if the rest of its plan is malformed. Undefined if the pool does not exist. */
  async tasksTable(): Promise<string | undefined> {
    return (await this.#planItem())?.table?.S;
  }

  async #planItem(): Promise<Item | undefined> {
    const { tableName } = this.place;
    const command = new GetItemCommand({ TableName: tableName, Key: this.#key('plan'), ConsistentRead: true });
    return (await this.#send(() => sendCommand(this.client, command))).Item;
  }

  async readWithAcks(): Promise<PlanWithAcks> {
    let plan: LanePlan | undefined;
    const acks = new Map<string, WorkerAck>();
    const faults: TenureError[] = [];
    const prefix = this.#sk('worker#');
    for (const item of await this.#send(() => itemsOf(this.client, this.place, this.#sk('')))) {
      const sk = item.sk!.S!;
      if (!sk.startsWith(prefix)) {
        plan = planOf(this.#title, item);
        continue;
      }
      const worker = sk.slice(prefix.length);
      try {
        acks.set(worker, ackOf(`acknowledgement of worker ${show(worker)}`, item));
      } catch (error) {
        if (!isTenureError(error)) throw error;
        faults.push(error);
      }
    }
    return { plan, acks, malformed: faults };
  }

  /**
   * Creates a plan without owners. Returns the stored plan, even if another process created it first. Tokens come from the
   * revision, so a plan that replaces a lost one continues above it.
   */
  async create({ leaseMs, table, lanes }: Pick<LanePlan, 'leaseMs' | 'table'> & { lanes: number }): Promise<LanePlan> {
    const unowned = Array.from({ length: lanes }, () => ({ token: 0 }));
    const rev = (this.#lastSeen?.rev ?? 0) + 1;
    const set = { format: FORMAT, rev, term: 0, leaseMs, table, lanes: textOf(unowned) };
    const { item } = await this.#update('plan', { when: [absent('pk')], set, remove: [] });
    return this.#see(item!);
  }

  /** Creates a lost plan again. The waiting tasks are indexed by lane, so it has the same lanes. */
  async recreate(): Promise<void> {
    if (this.#lastSeen !== undefined) await this.create({ ...this.#lastSeen, lanes: this.#lastSeen.lanes.length });
  }

  /**
   * Replaces the plan if it is unchanged and not from a later term. The next read shows whether it did; the facts that
   * the new plan was derived from stay true until then.
   *
   * @param rev above that of `seen`
   */
  async replace(seen: LanePlan, next: Omit<LanePlan, 'rev' | 'leaseMs' | 'table'>, rev = seen.rev + 1): Promise<void> {
    const { term, expiring, use, retakenAt, retakes, savedMs } = next;
    const when = [is('rev', seen.rev), atMost('term', term), ...shapeOf(PLAN)];
    const claimants = next.claimants && claimantsText(next.claimants);
    const set = {
      rev,
      term,
      lanes: textOf(next.lanes),
      expiring,
      claimants,
      use,
      retakenAt,
      retakes,
      savedMs,
    };
    await this.#update('plan', { when, set, remove: [] });
  }

  /**
   * Makes the owners of shards check their fences. An operator's role allows only this attribute of the plan, so the write
   * names no other, and returns none.
   */
  async noteChangedCheckpoint(checkpointsMark: string): Promise<void> {
    const update = { when: [present('pk')], set: { checkpointsMark }, remove: [] };
    const options = { returns: 'NONE', isIdempotent: false } as const; // a delayed copy could restore an earlier mark
    await this.#send(() => sendUpdate(this.client, this.place.tableName, this.#key('plan'), update, options));
  }

  /** @param seq increases with each acknowledgement, so that a delayed one never replaces a newer one */
  async acknowledge(worker: string, ack: WorkerAck, seq: number): Promise<void> {
    const { ackedRevision, busyLanes, failingLanes, hungLanes, ...rest } = ack;
    const [atWork, failing, hung] = [busyLanes, failingLanes, hungLanes].map((lanes) => lanes && JSON.stringify(lanes));
    const set = { nth: seq, followed: ackedRevision, atWork, failing, hung, ...rest };
    const update = { when: [either(absent('pk'), below('nth', seq))], set, remove: [] };
    await this.#update(`worker#${worker}`, update, false); // a hedged copy could arrive after the item's deletion
  }

  async deleteAck(worker: string): Promise<void> {
    const command = new DeleteItemCommand({ TableName: this.place.tableName, Key: this.#key(`worker#${worker}`) });
    await this.#send(() => sendCommand(this.client, command));
  }

  #sk(what: string): string {
    return `${POOL_PREFIX}${this.place.pool}#${what}`;
  }

  #key(what: string): Item {
    return keyOf({ pk: clusterKey(this.place.cluster) }, this.#sk(what));
  }

  /** Each update's condition fails once it has been applied. */
  #update(what: string, update: Update, isIdempotent = true) {
    return this.#send(() => sendUpdate(this.client, this.place.tableName, this.#key(what), update, { isIdempotent }));
  }

  #send<T>(send: () => Promise<T>): Promise<T> {
    return withClassifiedErrors(
      () => `The request to table ${show(this.place.tableName)} for the ${this.#title}`,
      send,
    );
  }
}

/** Lists a cluster's pools and their work tables. */
export async function poolsOf(
  client: Sender,
  place: Omit<PoolPlace, 'pool'>,
): Promise<{ name: string; tableName: string }[]> {
  const what = () => `The request to table ${show(place.tableName)} for the pools of cluster ${show(place.cluster)}`;
  const items = await withClassifiedErrors(what, () => itemsOf(client, place, POOL_PREFIX));
  return items.flatMap(({ sk, table }) => {
    const [, name, item] = sk!.S!.split('#');
    return item === 'plan' && table?.S !== undefined ? [{ name: name!, tableName: table.S }] : [];
  });
}

const itemsOf = (client: Sender, { tableName, cluster }: Omit<PoolPlace, 'pool'>, prefix: string): Promise<Item[]> =>
  itemsWithPrefix(client, tableName, { pk: clusterKey(cluster), prefix });

function textOf(lanes: readonly Lane[]): string {
  const owners = [...new Set(lanes.flatMap(({ owner }) => owner ?? []))];
  const place = new Map(owners.map((owner, n) => [owner, n]));
  const short = lanes.map(({ owner, token, drain }) => [place.get(owner!) ?? -1, token, ...(drain ? [drain] : [])]);
  return JSON.stringify({ owners, lanes: short });
}

function claimantsText({ workers, ...rest }: Claimants): string {
  const short = [...workers].map(([name, { isReady, wakeAt }]) => [name, isReady, ...(wakeAt ? [wakeAt] : [])]);
  return JSON.stringify({ ...rest, workers: short });
}

function claimantsOf(title: string, item: Item, text: string): Claimants {
  const data = tryParseJson(text);
  if (!isClaimants(data)) throw malformed(title, PLAN, item, 'claimants', 'JSON: { rev, token, workers }');
  const workers = new Map(data.workers.map(([name, isReady, wakeAt]) => [name, { isReady, wakeAt }]));
  return { rev: data.rev, token: data.token, workers };
}

type StoredPlan = Pick<LanePlan, 'rev' | 'term' | 'leaseMs' | 'table' | 'use' | 'checkpointsMark' | keyof Takeover> & {
  format: number;
  lanes: string;
  expiring?: boolean;
  claimants?: string;
};

function planOf(title: string, item: Item): LanePlan {
  const { format: _, lanes: text, expiring = false, claimants, ...stored } = parse(title, PLAN, item) as StoredPlan;
  const data = tryParseJson(text);
  if (!isLanes(data)) {
    throw malformed(title, PLAN, item, 'lanes', 'JSON: { owners, lanes: [[owner, token, drain]] }');
  }
  const lanes = data.lanes.map(([place, token, drain]): Lane => {
    const owner = data.owners[place];
    return { ...(owner !== undefined && { owner }), token, ...(drain !== undefined && { drain }) };
  });
  const plan = { ...stored, lanes, expiring };
  return claimants === undefined ? plan : { ...plan, claimants: claimantsOf(title, item, claimants) };
}

function ackOf(title: string, item: Item): WorkerAck {
  type StoredAck = { nth: number; followed: number; atWork: string; failing?: string; hung?: string };
  const { nth: _, followed, atWork, failing, hung, ...ofTasks } = parse(title, WORKER, item) as StoredAck;
  const lanesIn = (name: string, text: string): number[] => {
    const data = tryParseJson(text);
    if (!isNumbers(data)) throw malformed(title, WORKER, item, name, 'a JSON array of lane numbers');
    return data;
  };
  return {
    ackedRevision: followed,
    busyLanes: lanesIn('atWork', atWork),
    ...(failing !== undefined && { failingLanes: lanesIn('failing', failing) }),
    ...(hung !== undefined && { hungLanes: lanesIn('hung', hung) }),
    ...ofTasks,
  };
}
