/** Gateways with the real stores and their table guard, on a table that can be lost. Each has a client that keeps writing. */
import { type Clock, sleep } from '../../../../../../lib/base/clock.js';
import { isTenureError } from '../../../../../../lib/base/errors.js';
import { SeededRandom } from '../../../../../../lib/base/seeded-random.js';
import { Cell } from '../../../../../../lib/cells/cell/cell.js';
import { recover } from '../../../../../../lib/cells/cell/recovery/recovery.js';
import { loadRescue, pendingRescues } from '../../../../../../lib/cells/cell/recovery/rescue.js';
import type { ReplicatedState } from '../../../../../../lib/cells/cell/state/replicated-state.js';
import { effectsOf } from '../../../../../../lib/cells/cell/storage/dynamodb.js';
import { type Identity, openIdentity, readIdentity } from '../../../../../../lib/cells/cell/storage/identity.js';
import type { CellPlace } from '../../../../../../lib/cells/cell/storage/place.js';
import { TableGuard } from '../../../../../../lib/cells/cell/storage/table-guard.js';
import { MAX_UNSEEN_MS } from '../../../../../../lib/cells/cell/storage/witness.js';
import { UNPACED } from '../../../../../../lib/cells/cell/writing/pace.js';
import type { Item } from '../../../../../../lib/dynamo/item.js';
import { SimulatedHost } from '../../../../../../lib/simulation/kernel/machine.js';
import { Scheduler } from '../../../../../../lib/simulation/kernel/scheduler.js';
import { play } from './determinism.js';
import { History } from './history.js';
import type { Numbers, Protocol } from './protocols.js';
import { type Caller, ReplaceableTable } from './table.js';

/** A session outlasts the run, and the rest of its timeout is its token. */
const SESSION_MS = 10_000_000;
const TITLE = 'cell "shop"';

export interface Gateway extends Caller {
  opened?: { readonly cell: Cell; readonly guard: TableGuard };
}

export class LostTableSimulation {
  readonly world: Scheduler;
  readonly table: ReplaceableTable;
  readonly history = new History();
  /** The clock of the script, and a view of the table that no fault affects. */
  readonly clock: Clock;
  readonly place: CellPlace;
  #gateways: Gateway[] = [];
  #tokens = 0;
  /** When the gateway that acknowledged each token had joined, and when each table was lost. */
  readonly #joinedAt = new Map<string, number>();
  readonly #lostAt: number[] = [];
  /** The cell that was last created in the present table. */
  #incarnation: string | undefined;

  constructor(
    seed: number,
    readonly protocol: Protocol,
    readonly leaseMs = 3_000,
  ) {
    this.world = new Scheduler(new SeededRandom(seed));
    this.table = new ReplaceableTable(this.world);
    const observer = this.newCaller();
    this.clock = observer.host.clock;
    this.place = this.placeOf(observer);
    this.table.onPut = (item) => this.#onPut(item);
  }

  get gateways(): Gateway[] {
    return this.#gateways.filter(({ host }) => host.alive);
  }

  get serving(): Gateway[] {
    return this.gateways.filter(({ opened }) => opened?.cell.isServing);
  }

  run(script: () => Promise<void>): Promise<void> {
    return play(this.world, script, () => {
      if (this.history.violations.length > 0) throw new Error(this.history.violations[0]);
    });
  }

  wait(ms: number): Promise<void> {
    return sleep(this.clock, ms);
  }

  newCaller(): Caller {
    return { host: new SimulatedHost(this.world, 1, this.world.random.between(-20, 20)), isCutOff: false };
  }

  placeOf(caller: Caller, timeoutMs = 5_000): CellPlace {
    return { client: this.table.clientOf(caller, timeoutMs), tableName: 'cells', name: 'shop' };
  }

  /** A gateway that cannot open the cell ends. */
  start(): Gateway {
    const gateway: Gateway = this.newCaller();
    this.#gateways = [...this.gateways, gateway];
    const onError = (error: unknown) => {
      gateway.host.alive = false;
      if (!isTenureError(error)) this.history.violations.push(String((error as Error).stack));
    };
    this.open(gateway, false)
      .then(() => this.#keepWriting(gateway))
      .catch(onError);
    return gateway;
  }

  async open(gateway: Gateway, isRestoring: boolean, hangUp = () => {}): Promise<Cell> {
    const { machine } = this.protocol;
    const { clock, random } = gateway.host;
    const timings = { leaseMs: this.leaseMs, drift: 0.01, pollMs: 500 };
    const report = () => {};
    const place = this.placeOf(gateway, this.leaseMs / 2);
    const first = { machine: machine.name, incarnation: random.id(), ring: 256 };
    const guard = new TableGuard(place, await openIdentity(place, first, isRestoring, report), timings, clock, report);
    const guarded = { log: guard.log, audit: () => guard.audit(), beforeLoad: () => guard.beforeLoad() };
    const effects = { ...effectsOf(guard.place, guard.head, machine), ...guarded, clock, random };
    const listener = { events() {}, sessionLost() {}, hangUp };
    const cell = await Cell.open({ ...effects, title: TITLE, machine, timings, report }, listener);
    guard.member = cell;
    gateway.opened = { cell, guard };
    return cell;
  }

  /** DynamoDB takes some seconds to replace a table. */
  async replaceTable(meanwhile: () => void = () => {}, backup: readonly Item[] = []): Promise<void> {
    this.table.drop();
    this.#lostAt.push(this.world.now);
    await this.wait(this.world.random.between(0, 1_000));
    meanwhile();
    await this.wait(Math.max(2_000, this.leaseMs / 2) + this.world.random.between(100, 3_000));
    this.table.create(backup);
    this.#incarnation = undefined;
    this.history.highestIndexHere = 0;
  }

  /** Whether the gateway that acknowledged this token had joined in the last moments of its table. */
  isOfLateJoiner(token: string): boolean {
    const joinedAt = this.#joinedAt.get(token)!;
    return this.#lostAt.some((lostAt) => joinedAt <= lostAt && lostAt - joinedAt <= MAX_UNSEEN_MS);
  }

  /** The tokens in the table's cell. */
  async inCell(): Promise<Set<string>> {
    const { machine } = this.protocol;
    const head = (await readIdentity(this.place))?.head;
    if (head === undefined) return new Set();
    const stored = { ...effectsOf(this.place, head, machine), clock: this.clock, machine, title: TITLE };
    return new Set(tokensIn((await recover(stored)).replicated));
  }

  async inSavedStates(): Promise<string[]> {
    const states = (await pendingRescues(this.place)).filter(({ chunks }) => chunks !== undefined);
    const loaded = states.map((state) =>
      loadRescue({ place: this.place, clock: this.clock, pace: UNPACED }, state, this.protocol.machine),
    );
    return (await Promise.all(loaded)).flatMap(tokensIn);
  }

  #onPut({ identity }: Item): void {
    if (identity === undefined) return;
    const { head, continues } = JSON.parse(identity.S!) as Identity;
    if (continues !== undefined && head.incarnation !== this.#incarnation)
      this.history.onContinued(head.incarnation, continues.incarnation, this.#incarnation);
    this.#incarnation = head.incarnation;
  }

  async #keepWriting(gateway: Gateway): Promise<void> {
    for (;;) {
      if (gateway.opened!.cell.isServing) this.#write(gateway);
      await sleep(gateway.host.clock, this.world.random.between(200, 1_200));
    }
  }

  #write({ opened, joinedAt }: Gateway): void {
    const { cell, guard } = opened!;
    const { incarnation } = guard.head;
    this.#tokens += 1;
    const number = this.#tokens;
    const note = (token: string, numbers: Numbers) => {
      this.#joinedAt.set(token, joinedAt!);
      this.history.onAcknowledged(incarnation, token, cell.index, numbers);
    };
    const run = <Result>(command: object) =>
      new Promise<Result>((resolve) =>
        cell.write(0, command, (outcome) => outcome.ok && resolve(outcome.value as Result)),
      );
    if (number % 4 === 0) {
      cell.openSession(SESSION_MS + number, Buffer.of(1), (outcome) => {
        if (outcome.ok) note(`session ${number}`, { 'session id': BigInt(outcome.value.id) });
      });
    } else void this.protocol.write(`write_${number}_`, run).then((numbers) => note(`write_${number}_`, numbers));
  }
}

export const tokensIn = (replicated: ReplicatedState): string[] => [
  ...(JSON.stringify([...replicated.save()]).match(/write_\d+_/g) ?? []),
  ...Array.from(replicated.sessions.values(), ({ ttlMs }) => `session ${ttlMs - SESSION_MS}`),
];
