/**
 * A workforce in a world of its own time: the code that ships, down to the expressions that it sends, on the simulated network of the
 * elections. What lands in the table is checked at once, and who has which lane after every event: S14 to S18, S20, S22 and S23.
 */
import { UpdateItemCommand } from '@aws-sdk/client-dynamodb';
import { sleep } from '../../../../lib/base/clock.js';
import type { Sender } from '../../../../lib/dynamo/client.js';
import { type Item, toItem } from '../../../../lib/dynamo/item.js';
import type { Fault } from '../../../../lib/simulation/election/faults.js';
import type { Task } from '../../../../lib/workforce/tasks/claim.js';
import type { Worker } from '../../../../lib/workforce/worker.js';
import { Workforce } from '../../../../lib/workforce/workforce.js';
import { ClusterWorld, type Process } from '../cluster/world.js';
import { LaneWatch } from './lane-watch.js';
import { MemoryTable, requestsOf } from './memory-table.js';

export const LANES = 5;

/** What a task is to do. */
export interface Duty {
  /** It is an ordered task of this group. */
  readonly group?: string;
  readonly takesMs?: number;
  /** It fails so often before it succeeds. */
  readonly fails?: number;
  /** It ends with a transaction of its own. */
  readonly pays?: boolean;
  /** It has no effect but its result. */
  readonly isPlain?: boolean;
  /** It goes on when it should stop. */
  readonly isStubborn?: boolean;
  /** It kills the process that runs it. */
  readonly kills?: boolean;
}

/** A process at work. */
export interface Hand extends Process {
  pool: Workforce;
  worker: Worker | undefined;
  /** The lanes that it works on, where it owns lanes. */
  readonly owned: Set<number>;
}

interface HireOptions {
  readonly rate?: number;
  /** `lanes`: it owns them, without tasks. Default: it runs tasks. */
  readonly does?: 'tasks' | 'lanes';
  /** How long its work on a lane goes on after it was asked back. Default 200. */
  readonly stopsAfterMs?: number;
  readonly concurrency?: number;
  readonly script?: Process['script'];
}

export class WorkWorld extends ClusterWorld {
  readonly hands: Hand[] = [];
  readonly submitted = new Set<string>();
  /** How often each task was begun. */
  readonly runs = new Map<string, number>();
  /** After so long without an answer, a request has failed. */
  patienceMs = 1_000;
  /** How far eventually consistent reads may be behind. */
  lagMs = 300;
  readonly work = new MemoryTable((update) =>
    this.world.afterInertly(this.world.random.between(0.5, 1) * this.lagMs, update),
  );
  /** Of the pool; the lease if undefined. */
  drainMs: number | undefined;
  /** How many lanes the pool has. */
  lanes = LANES;
  /** What works on lanes stops in time: asked of scenarios in which no process stands still. */
  ownsLanes = false;
  /** Of each run of each task, its token. */
  readonly #tokens = new Map<string, number>();
  /** Of each token of each lane, its owner. */
  readonly #owners = new Map<string, string>();
  /** Of each ordered group, its tasks as the table has accepted them. */
  readonly #groups = new Map<string, string[]>();
  readonly #watch = new LaneWatch(this, (what) => this.#broken('S14', what));

  constructor(seed: number, rates: Partial<Record<Fault, number>> = {}) {
    super(seed, rates);
    this.work.changed = (was, is) => this.#changed(was, is);
  }

  /** A process that joins, and works as soon as it is a member. */
  hire(id: string, { rate = 1, script = () => undefined, ...how }: HireOptions = {}): Hand {
    const process = this.start(id, { rate, script });
    const { cluster } = process;
    const { drainMs, lanes } = this;
    const options = { cluster, name: 'work', tableName: 'tasks', lanes, drainMs };
    const pool = new Workforce(options, this.client(process));
    const hand: Hand = Object.assign(process, { pool, worker: undefined, owned: new Set<number>() });
    this.hands.push(hand);
    void this.employ(hand, how);
    return hand;
  }

  /** It works as soon as it is a member: also one that has stopped before. */
  async employ(hand: Hand, { does = 'tasks', stopsAfterMs = 200, concurrency = 3 }: HireOptions = {}): Promise<void> {
    const { machine, pool, owned } = hand;
    while (hand.membership === undefined) await sleep(machine.clock, 100);
    hand.worker =
      does === 'tasks'
        ? pool.work(hand.membership, (task) => this.#run(hand, task), { concurrency })
        : pool.own(hand.membership, async ({ number, signal }) => {
            owned.add(number);
            await sleep(machine.clock, 1e9, signal);
            await sleep(machine.clock, stopsAfterMs);
            owned.delete(number);
          });
  }

  /** Submits it by one process, until that has an answer. */
  async submit(hand: Hand, key: string, duty: Duty = {}): Promise<void> {
    this.submitted.add(key);
    await hand.pool.submit(duty, { key, priority: 2, ...orderOf(duty) });
  }

  /** The same for many at once. */
  async scatter(hand: Hand, tasks: readonly (readonly [key: string, duty: Duty])[]): Promise<void> {
    for (const [key] of tasks) this.submitted.add(key);
    await hand.pool.scatter(tasks.map(([key, payload]) => ({ key, payload, ...orderOf(payload) })));
  }

  /** The item of a task, as plain text of its attributes. */
  task(key: string): Record<string, string> {
    const item = this.work.items.get(itemOf(key)) ?? {};
    return Object.fromEntries(Object.entries(item).map(([name, value]) => [name, value.S ?? value.N ?? '']));
  }

  /** L7, the first half: all that was submitted has ended. */
  isDone(): boolean {
    return [...this.submitted].every((key) => (this.work.items.get(itemOf(key))?.state?.S ?? 'open') !== 'open');
  }

  /** L7, the second half: every lane has somebody who lives. */
  isOwned(): boolean {
    return this.#watch.holders().every(({ count }) => count === 1);
  }

  protected override wrong(): string | undefined {
    this.#watch.look();
    if (this.ownsLanes) this.#checkWork();
    return super.wrong();
  }

  /** S14 as the world sees it: what was begun on a lane has ended before another begins. */
  #checkWork(): void {
    const working = this.hands.filter(({ machine }) => machine.alive && !machine.frozen);
    for (let lane = 0; lane < this.lanes; lane += 1) {
      const at = working.filter(({ owned }) => owned.has(lane)).map(({ id }) => id);
      if (at.length > 1) this.#broken('S14', `${at.join(' and ')} are at work on lane ${lane}`);
    }
  }

  async #run(hand: Hand, { key, payload, tries, signal, fence }: Task): Promise<string> {
    const { machine } = hand;
    const duty = payload as Duty;
    const run = (this.runs.get(key) ?? 0) + 1;
    this.runs.set(key, run);
    this.#tokens.set(`${key} ${run}`, fence.token);
    if (duty.group !== undefined) this.#checkOrder(key, this.#groups.get(duty.group)!);
    if (duty.kills) {
      machine.alive = false;
      await new Promise(() => {});
    }
    await sleep(machine.clock, duty.takesMs ?? 10, ...(duty.isStubborn ? [] : [signal]));
    if (signal.aborted && !duty.isStubborn) throw signal.reason;
    if (tries < (duty.fails ?? 0)) throw new Error('as it was asked to');
    const result = `done by ${hand.id}`;
    if (duty.isPlain) return result;
    const Key = { pk: `effect#${key}`, sk: 'x' };
    const effect = { TableName: 'in-memory', Key, UpdateExpression: 'SET #run = :run' };
    const names = { ExpressionAttributeNames: { '#run': 'run' }, ExpressionAttributeValues: { ':run': run } };
    const send = this.#senderOf(hand);
    if (duty.pays) {
      const ending = raw(fence.complete(`paid by ${hand.id}`).Update);
      await send('transact', () => this.work.transact([ending, raw({ ...effect, ...names })]));
    } else {
      const stamped = new UpdateItemCommand(raw(fence.stamp({ ...effect, ...names }, { attribute: 'token' })));
      await send('effect', () => this.work.serve(stamped));
    }
    return result;
  }

  /** What reaches the tables from a process. */
  client(process: Process): Sender {
    const send = this.#senderOf(process);
    const named = (command: { constructor: { name: string }; input: { Key?: Item; IndexName?: string } }) => {
      const { Key, IndexName } = command.input;
      const item =
        Key === undefined
          ? (IndexName ?? 'pool')
          : (Key.sk!.S!.split('#')[2] ?? (Key.sk!.S === 'group' ? 'group' : 'task'));
      return send(`${command.constructor.name} ${item}`, () => this.work.serve(command));
    };
    return { send: named } as unknown as Sender;
  }

  #senderOf(process: Process) {
    return requestsOf(this.network, process, () => this.patienceMs);
  }

  #changed(was: Item | undefined, is: Item): void {
    const { pk, sk } = is;
    if (sk!.S === 'task') this.#checkTask(was, is);
    else if (sk!.S!.endsWith('#plan')) this.#checkPlan(was, is);
    else if (pk!.S!.startsWith('effect#')) this.#checkEffect(pk!.S!.slice(7), number(was, 'run'), number(is, 'run'));
  }

  #checkOrder(key: string, group: readonly string[]): void {
    const open = group.slice(0, group.indexOf(key)).find((before) => this.task(before).state === 'open');
    if (open !== undefined) this.#broken('S23', `${key} began before ${open} had ended`);
  }

  #checkEffect(key: string, was: number, is: number): void {
    const token = (run: number) => this.#tokens.get(`${key} ${run}`) ?? 0;
    if (token(is) < token(was))
      this.#broken('S22', `run ${is} of ${key} came after run ${was}, which had a later token`);
  }

  #checkTask(was: Item | undefined, is: Item): void {
    const key = is.pk!.S!;
    const group = was === undefined && (JSON.parse(is.payload!.S!) as Duty | null)?.group;
    if (group) this.#groups.set(group, [...(this.#groups.get(group) ?? []), key.split('#')[3]!]);
    if (was !== undefined && was.state!.S !== 'open')
      this.#broken('S16', `${key} was ${was.state!.S}, and was changed`);
    const placeOfDead = is.state!.S === 'dead' ? 'lane#shop#work#dead' : undefined;
    if (is.state!.S !== 'open' && is.lane?.S !== placeOfDead)
      this.#broken('S16', `${key} has ended, and is still looked for`);
    if (is.state!.S === 'open' && is.expiresAt !== undefined)
      this.#broken('L7', `${key} is open, and may be forgotten`);
    const isOfWorker = ['done', 'failed', 'dead'].includes(is.state!.S!);
    if (isOfWorker && is.attempt!.S !== was!.attempt?.S) this.#broken('S16', `${key} was ended by another claim`);
    const claimant = this.hands.find(({ membership }) => is.worker?.S?.startsWith(`${membership?.incarnation}.`));
    if (is.result !== undefined && claimant !== undefined && !is.result.S!.includes(` ${claimant.id}`)) {
      this.#broken('S16', `${key} was claimed by ${claimant.id}, and is ${is.result.S}`);
    }
    if (number(is, 'token') < number(was, 'token')) this.#broken('S17', `the token of ${key} fell`);
    if (is.state!.S === 'dead' && number(is, 'claims') <= number(is, 'maxDeaths')) {
      this.#broken('S20', `${key} is dead after ${number(is, 'claims')} claims`);
    }
  }

  #checkPlan(was: Item | undefined, is: Item): void {
    if (was === undefined) return;
    if (number(is, 'rev') !== number(was, 'rev') + 1) this.#broken('S18', 'the plan skips a revision');
    if (number(is, 'term') < number(was, 'term')) this.#broken('S18', 'the term of the plan fell');
    const before = lanesOf(was);
    for (const [lane, { owner, token }] of lanesOf(is).entries()) {
      const known = this.#owners.get(`${lane} ${token}`) ?? owner;
      if (known !== owner)
        this.#broken('S15', `token ${token} of lane ${lane} was given to ${known}, then to ${owner}`);
      this.#owners.set(`${lane} ${token}`, owner);
      if (token < before[lane]!.token) this.#broken('S15', `the token of lane ${lane} fell`);
    }
  }

  #broken(invariant: string, what: string): void {
    if (this.table.violations.length < 5) this.table.violated(invariant, what);
  }
}

const orderOf = ({ group }: Duty) => ({ group, ordered: group !== undefined });

const itemOf = (key: string): string => `task#shop#work#${key} task`;

const number = (item: Item | undefined, name: string): number => Number(item?.[name]?.N ?? 0);

function lanesOf(plan: Item): { owner: string; token: number }[] {
  const { owners, lanes } = JSON.parse(plan.lanes!.S!) as { owners: string[]; lanes: [number, number][] };
  return lanes.map(([place, token]) => ({ owner: owners[place] ?? 'nobody', token }));
}

/** The input of a document client, as the plain client takes it. */
const raw = <I extends { Key?: object | undefined; ExpressionAttributeValues?: object | undefined }>(input: I) =>
  ({
    ...input,
    Key: toItem(input.Key as Record<string, unknown>),
    ExpressionAttributeValues: toItem(input.ExpressionAttributeValues as Record<string, unknown>),
  }) as unknown as ConstructorParameters<typeof UpdateItemCommand>[0];
