/**
 * The story of a cell: stock ZooKeeper clients elect a leader through three gateways, and both the gateway of the leader and the leader
 * itself are killed. Each step waits for what it describes; one that does not happen fails the tour.
 */
import { join } from 'node:path';
import { realClock, sleep } from '../../base/clock.js';
import { exactMs } from '../../base/durations.js';
import { packageRoot } from '../../base/package-root.js';
import { LineProcess } from '../../local/process/line-process.js';
import { PATIENCE_MS } from '../process-group.js';
import type { CellCensus, Standing } from './log-reader.js';
import { countWatches } from './watch-count.js';

const GATEWAYS = 3;
const NAMES = ['ada', 'ben', 'cleo'];
const LOOK_EVERY_MS = 50;

export interface CellTourOptions {
  readonly endpoint: string;
  readonly tableName: string;
  readonly cell: string;
  readonly leaseMs: number;
  readonly census: CellCensus;
  /** Shows a line with its time. */
  readonly say: (line: string) => void;
  /** Shows the title of a step. */
  readonly title: (line: string) => void;
  readonly signal: AbortSignal;
}

interface Gateway {
  /** By which the log calls it. */
  readonly number: number;
  readonly address: string;
  readonly process: LineProcess;
}

export class CellTour {
  readonly #gateways: Gateway[] = [];
  readonly #candidates = new Map<string, LineProcess>();
  readonly #leaders: string[] = [];

  constructor(private readonly options: CellTourOptions) {}

  /** @returns what was counted in the log, in a line. @throws Error that says in a sentence what went wrong */
  async run(): Promise<string> {
    await this.#serve();
    await this.#elect();
    await this.#showWatches();
    await this.#killGateway();
    await this.#showWatches();
    await this.#killLeader();
    await this.#showWatches();
    return this.#count();
  }

  /** Where the gateways that still run are reached. */
  get servers(): string {
    const alive = this.#gateways.filter(({ process }) => !process.isKilled);
    return alive.map(({ address }) => address).join(',');
  }

  /** How many watches a gateway holds, by its number in the log. Undefined if it does not say. */
  async watchesAt(gateway: number): Promise<number | undefined> {
    const found = this.#gateways.find(({ number, process }) => number === gateway && !process.isKilled);
    return found && countWatches(found.address);
  }

  async close(): Promise<void> {
    const all = [...this.#candidates.values(), ...this.#gateways.map(({ process }) => process)];
    await Promise.all(all.map((one) => one.kill()));
  }

  async #serve(): Promise<void> {
    const { endpoint, tableName, cell, leaseMs, census, title, say } = this.options;
    title(`1. ${GATEWAYS} gateways serve ZooKeeper's protocol. All that they know is in one table`);
    const program = join(packageRoot(), 'bin', 'tenure.ts');
    const args = [
      'serve',
      '--table',
      tableName,
      '--cell',
      cell,
      '--lease',
      `${leaseMs}ms`,
      '--zookeeper',
      '0',
      '--json',
    ];
    for (let n = 1; n <= GATEWAYS; n += 1) {
      const process = new LineProcess(program, args, endpoint);
      const known = new Set(this.#gateways.map(({ number }) => number));
      this.#gateways.push({ number: 0, address: '', process });
      const [line = ''] = await this.#when(`gateway ${n} to serve`, () => process.lines.length > 0 && process.lines);
      const { gateways } = await census.look();
      const number = gateways.find((one) => !known.has(one)) ?? 0;
      const { zookeeper: address } = JSON.parse(line);
      this.#gateways[n - 1] = { number, address, process };
      say(`gateway ${n} (process ${process.pid}) serves at ${address}`);
    }
  }

  async #elect(): Promise<void> {
    const { endpoint, title, say } = this.options;
    title('2. An election by a stock client, node-zookeeper-client: it knows nothing of Tenure');
    const program = join(packageRoot(), 'examples', 'zookeeper', 'candidate.ts');
    for (const name of NAMES) this.#candidates.set(name, new LineProcess(program, [this.servers, name], endpoint));
    const all = await this.#standing(
      'all candidates to stand',
      (standing) => standing.length === NAMES.length && standing,
    );
    for (const one of all)
      say(`${one.name} (process ${this.#processOf(one).pid}) stands as ${one.node}, at ${this.#at(one)}`);
    await this.#leads(all[0]!);
  }

  async #killGateway(): Promise<void> {
    const { title, say } = this.options;
    title('3. SIGKILL: the gateway of the leader is gone. Its sessions are not: they are in the table');
    const [leader] = await this.#standing('a leader', ([first]) => first && first.gateway !== 0 && [first]);
    const { process, number } = this.#gateways.find((gateway) => gateway.number === leader!.gateway)!;
    say(`${this.#at(leader!)} (process ${process.pid}), which serves ${leader!.name}, is killed`);
    const from = performance.now();
    await process.kill();
    const [after] = await this.#standing(
      'the session of the leader to go on',
      ([first]) => first && ![0, number].includes(first.gateway) && [first],
    );
    if (after!.node !== leader!.node)
      throw new Error(`${leader!.name} lost its node ${leader!.node} with its gateway.`);
    const took = exactMs(performance.now() - from);
    say(
      `${after!.name} is connected to ${this.#at(after!)} after ${took}: the same session, the same node, and it still leads`,
    );
  }

  async #killLeader(): Promise<void> {
    const { title, say } = this.options;
    title('4. SIGKILL: the leader itself is gone. Its session runs out, and its node goes with it');
    const [leader, next] = await this.#standing('a leader', (standing) => standing.length > 1 && standing);
    const process = this.#processOf(leader!);
    const from = performance.now();
    await process.kill();
    say(`${leader!.name} (process ${process.pid}) is killed`);
    await this.#standing('its session to end', ([first]) => first?.node === next!.node && [first]);
    await this.#leads(next!);
    say(`that took ${exactMs(performance.now() - from)}: the time-out of a session here is 4,000 ms`);
  }

  async #showWatches(): Promise<void> {
    const { census, say } = this.options;
    const followers = (await census.look()).standing.slice(1).map(({ name }) => name);
    const counts = await this.#when('a watch for each candidate that waits', async () => {
      const found = await Promise.all(this.#gateways.map(({ number }) => this.watchesAt(number)));
      return found.reduce((sum: number, count = 0) => sum + count, 0) === followers.length && found;
    });
    const held = counts.flatMap((count, n) => (count === undefined ? [] : `${count} at gateway ${n + 1}`));
    say(`watches: ${held.join(', ')}. Waiting for the node before their own: ${followers.join(', ')}`);
  }

  async #count(): Promise<string> {
    const { census, title, say } = this.options;
    title('Counted from the log');
    const { standing } = await census.look();
    const { opened, moved, expired, slots } = census;
    const found =
      `${opened} sessions were opened, ${moved.size} went on at another gateway, ${expired} expired; ` +
      `${this.#leaders.join(', then ')} led; ${standing.length} candidates are left; ${slots} writes in all`;
    if (opened !== NAMES.length || moved.size === 0 || expired !== 1)
      throw new Error(`Not what was done here: ${found}.`);
    say(found);
    return found;
  }

  async #leads(one: Standing): Promise<void> {
    const { lines } = this.#processOf(one);
    await this.#when(`${one.name} to lead`, () => lines.includes(`${one.name} leads`));
    this.#leaders.push(one.name);
    this.options.say(`${one.name} leads: no node is before ${one.node}`);
  }

  #processOf({ name }: Standing): LineProcess {
    return this.#candidates.get(name)!;
  }

  #at({ gateway }: Standing): string {
    return `gateway ${this.#gateways.findIndex(({ number }) => number === gateway) + 1}`;
  }

  #standing<T>(what: string, probe: (standing: readonly Standing[]) => T): Promise<Exclude<T, false | undefined>> {
    return this.#when(what, async () => probe((await this.options.census.look()).standing));
  }

  async #when<T>(what: string, probe: () => T | Promise<T>): Promise<Exclude<T, false | undefined>> {
    const limitMs = 3 * PATIENCE_MS + 10 * this.options.leaseMs;
    const giveUpAt = performance.now() + limitMs;
    for (;;) {
      this.options.signal.throwIfAborted();
      const found = await probe();
      if (found) return found as Exclude<T, false | undefined>;
      const all = [...this.#candidates.values(), ...this.#gateways.map(({ process }) => process)];
      const failure = all.map((one) => one.failure).find(Boolean);
      if (failure !== undefined) throw new Error(`Waited for ${what}, but ${failure}`);
      if (performance.now() > giveUpAt) throw new Error(`Waited ${limitMs} ms for ${what}, which did not happen.`);
      await sleep(realClock, LOOK_EVERY_MS);
    }
  }
}
