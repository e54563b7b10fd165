/**
 * Runs the production code of `own()` in virtual time, on the elections' simulated network. The plan, the lanes' fences and
 * the work's own items are in one table with transaction conflicts, which evaluates the production expressions. Ownership
 * (S14) is checked after every event, and tokens (S15) at every write and every call.
 */
import { sleep } from '../../../../../lib/base/clock.js';
import type { TenureError } from '../../../../../lib/base/errors.js';
import type { Item } from '../../../../../lib/dynamo/item.js';
import { type Sender, withPolicy } from '../../../../../lib/dynamo/send.js';
import { DynamoLeaseStore } from '../../../../../lib/lease/dynamodb.js';
import type { LeaseKeys } from '../../../../../lib/lease/key.js';
import type { Fault } from '../../../../../lib/simulation/election/faults.js';
import { SimulatedHost } from '../../../../../lib/simulation/kernel/machine.js';
import { type LaneView, type OwnedLane, type OwnOptions, Workforce } from '../../../../../lib/tasks/workforce/index.js';
import type { Worker } from '../../../../../lib/tasks/workforce/worker.js';
import { requestsOf } from '../../../memory-table/memory-table.js';
import { NO_FAULT, required } from '../../../required-faults.js';
import { ClusterSimulation, type Process } from '../cluster/simulation.js';
import { NAME } from '../cluster/table.js';
import { LaneChecker } from '../workforce/lane-checker.js';
import { type Command, ConflictingTable } from './table.js';
import { TokenChecker } from './token-checker.js';

const POOL = 'feed';
const PLAN_KEY = `cluster#${NAME} pool#${POOL}#plan`;
const FENCE_PREFIX = `election#lane.${NAME}.${POOL}.`;
/** Longer than a request of a distant operator takes. */
const TIMEOUT_MS = 3_000;

/** A process whose script knows requests as `UpdateItem fence`, `GetItem plan`, `UpdateItem worker` or `TransactWriteItems`. */
type Caller = Pick<Process, 'machine' | 'link' | 'script' | 'cluster'>;

export interface Owner extends Process {
  readonly pool: Workforce;
  /** Its client for transactions. */
  readonly documents: never;
  worker: Worker | undefined;
}

export interface Operator extends Caller {
  readonly pool: Workforce;
}

/** One call of the work. */
export interface Call {
  readonly owner: Owner;
  readonly lane: OwnedLane;
  /** Its place among the calls on its lane, from 0. */
  readonly nth: number;
  /** The checkpoint at its start. */
  readonly from: unknown;
  readonly startedAt: number;
  endedAt?: number;
  /** Waits on the owner's clock. It resolves early if the signal aborts. */
  sleep(ms: number, ...signal: AbortSignal[]): Promise<unknown>;
}

export type Work = (call: Call) => unknown;

export interface OwnerOptions extends OwnOptions {
  readonly rate?: number;
  readonly pollMs?: number;
  /** Whether it has a listener for errors. Default true. */
  readonly listens?: boolean;
}

export class ShardSimulation extends ClusterSimulation {
  readonly data = new ConflictingTable(this.world);
  readonly workers: Owner[] = [];
  readonly calls: Call[] = [];
  /** The `error` events of all owners. */
  readonly errors: TenureError[] = [];
  lanes = 1;
  drainMs: number | undefined;
  planWrites = 0;
  /** Called after each write of an operator to a lane's fence. */
  operated = (_lane: number, _was: Item | undefined, _is: Item) => {};
  readonly #tokens = new TokenChecker((what) => this.broken('S15', what));
  readonly #owners = new LaneChecker(this, (what) => this.broken('S14', what));
  readonly #callCounts = new Map<number, number>();
  #viewer: Operator | undefined;

  constructor(seed: number, rates: Partial<Record<Fault, number>> = {}) {
    super(seed, rates);
    this.data.changed = (was, is) => this.#changed(was, is);
  }

  /** Starts a process that joins, and then owns lanes if it has work. */
  addOwner(id: string, work?: Work, { rate, pollMs, listens = true, ...options }: OwnerOptions = {}): Owner {
    const process = this.start(id, { rate, pollMs });
    const documents = { ...this.#clientOf(process), config: {} } as never;
    const owner: Owner = Object.assign(process, { pool: this.poolOf(process), documents, worker: undefined });
    if (listens) process.cluster.on('error', (error) => this.errors.push(error));
    this.workers.push(owner);
    if (work !== undefined) void this.#own(owner, work, options);
    return owner;
  }

  /** A process that is no member. @param distanceMs its additional latency in each direction */
  addOperator(distanceMs = 0): Operator {
    let script: Process['script'] = NO_FAULT;
    const caller: Caller = {
      ...this.observer(),
      machine: new SimulatedHost(this.world, 1, 0),
      link: { sends: true, hears: true, distanceMs },
      get script() {
        return script;
      },
      set script(next) {
        script = required(next);
      },
    };
    return Object.assign(caller, { pool: this.poolOf(caller) });
  }

  /** A pool whose lanes have their fences in the table. Only the default pool is checked. */
  poolOf(caller: Caller, name = POOL): Workforce {
    const { context } = caller.cluster;
    const client = this.#clientOf(caller);
    const timed = withPolicy(client, { clock: context.clock });
    const leaseAt = (place: LeaseKeys) =>
      place.pk.startsWith('election#lane.')
        ? new DynamoLeaseStore(timed, context.tableName, place)
        : context.leaseAt(place);
    // A checkpoint takes `items` only if its table is DynamoDB, which it tells by the handle.
    const cluster = { context: { ...context, leaseAt, clientHandle: {} } } as never;
    return new Workforce({ cluster, name, tableName: 'tasks', lanes: this.lanes, drainMs: this.drainMs }, client);
  }

  get plan(): Item | undefined {
    return this.data.items.get(PLAN_KEY);
  }

  fenceKey(lane: number): Item {
    return { pk: { S: `${FENCE_PREFIX}${lane}` }, sk: { S: 'fence' } };
  }

  fence(lane: number): Item | undefined {
    return this.data.items.get(`${FENCE_PREFIX}${lane} fence`);
  }

  /** The stored checkpoint. */
  checkpoint(lane = 0): unknown {
    const json = this.fence(lane)?.checkpoint?.S;
    return json === undefined ? undefined : JSON.parse(json);
  }

  /** The lanes as an operator sees them. */
  view(): Promise<LaneView[]> {
    this.#viewer ??= this.addOperator();
    return this.answer(this.#viewer.pool.lanes());
  }

  isOwned(): boolean {
    return this.#owners.holders().every(({ count }) => count === 1);
  }

  broken(invariant: string, what: string): void {
    if (this.table.violations.length < 5) this.table.violated(invariant, what);
  }

  protected override wrong(): string | undefined {
    this.#owners.check();
    return super.wrong();
  }

  async #own(owner: Owner, work: Work, options: OwnOptions): Promise<void> {
    while (owner.membership === undefined) await sleep(owner.machine.clock, 100);
    owner.worker = owner.pool.own(owner.membership, (lane) => this.#call(owner, lane, work), options);
  }

  async #call(owner: Owner, lane: OwnedLane, work: Work): Promise<void> {
    this.#tokens.called(owner, lane);
    const nth = this.#callCounts.get(lane.number) ?? 0;
    this.#callCounts.set(lane.number, nth + 1);
    const call: Call = {
      owner,
      lane,
      nth,
      from: lane.checkpoint.value,
      startedAt: this.world.now,
      sleep: (ms, ...signal) => sleep(owner.machine.clock, ms, ...signal),
    };
    this.calls.push(call);
    try {
      await work(call);
    } finally {
      call.endedAt = this.world.now;
    }
  }

  #clientOf(caller: Caller): Sender {
    const send = requestsOf(this.network, caller, () => TIMEOUT_MS);
    return { send: (command: Command) => send(nameOf(command), () => this.data.serve(command)) } as unknown as Sender;
  }

  #changed(was: Item | undefined, is: Item): void {
    const pk = is.pk!.S!;
    if (`${pk} ${is.sk!.S}` === PLAN_KEY) {
      this.planWrites += 1;
      this.#tokens.planChanged(was, is);
    }
    if (!pk.startsWith(FENCE_PREFIX)) return;
    this.#tokens.fenceChanged(was, is);
    // An owner's write keeps the item's old `changedBy`, also as the same object.
    if (is.changedBy !== was?.changedBy) this.operated(Number(pk.slice(FENCE_PREFIX.length)), was, is);
  }
}

function nameOf({ constructor: { name }, input: { Key } }: Command): string {
  const operation = name.replace(/Command$/, '');
  const sk = Key?.sk?.S;
  return sk === undefined ? operation : `${operation} ${sk.split('#')[2] ?? sk}`;
}
