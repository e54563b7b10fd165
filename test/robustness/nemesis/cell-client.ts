/**
 * A client of ZooKeeper's protocol that keeps its session through gateways that fail, and writes down what it was promised. Each of its nodes has
 * a name of its own, and a number that the server adds: so it shows which writes took effect, how often, and in which order.
 * All clients also watch one node, and change it now and then.
 */

import { setTimeout as sleep } from 'node:timers/promises';
import { create, set } from '../../../bench/zookeeper-client.js';
import type { SeededRandom } from '../../../lib/base/seeded-random.js';
import { type Packet, type Session, WireClient } from '../../../lib/zookeeper/wire/client.js';
import { OPERATION } from '../../../lib/zookeeper/wire/codes.js';
import type { Received } from './watch-checker.js';

export const WATCHED = '/watched';
const EVENT_XID = -1;
const TIMEOUT_MS = 8_000;
const [EPHEMERAL, SEQUENTIAL] = [1, 2];

/** One node that was asked for. Without an end, nobody knows whether it is there. */
export interface Write {
  readonly name: string;
  readonly beganAt: number;
  endedAt?: number;
}

/** What all clients know of each other. */
export interface Shared {
  /** The ports of the gateways that are there. */
  readonly ports: () => readonly number[];
  readonly violations: string[];
  readonly writes: Write[];
  /** The newest change that any client was told of. */
  newest: number;
}

export class CellClient {
  readonly received: Received[] = [];
  /** How often it took a watch along to a new connection. */
  watchesMoved = 0;
  /** Whether a watch was left when its last connection ended. */
  #isWatching = false;
  /** The answers that tell of the watched node. */
  readonly #ofWatched = new WeakMap<Packet, Received>();
  #session: Session | undefined;
  /** How many sessions it has had: each holds a node. */
  sessions = 0;
  /** The node that its session holds. Without an answer nobody knows whether there is one. */
  held: string | undefined;
  #seen = 0;
  #writes = 0;
  #timeoutMs = TIMEOUT_MS;
  /** When the last request was sent that was answered in this session. */
  #heardAt = 0;

  constructor(
    readonly name: string,
    private readonly shared: Shared,
    private readonly chance: SeededRandom,
    /** It also leaves gateways that are well: faults alone move few watches in a short run. */
    private readonly roams: boolean,
  ) {}

  /** Goes from gateway to gateway until it is stopped. */
  async run(signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      await this.#visit(signal).catch(() => {}); // the gateway has hung up, or is not there
      await sleep(20);
    }
  }

  async #visit(signal: AbortSignal): Promise<void> {
    const ports = this.shared.ports();
    const client = new WireClient(ports.length > 0 ? this.chance.pick(ports) : 0);
    try {
      const beganAt = performance.now();
      const session = this.#session;
      await this.#limited(client.open({ timeoutMs: TIMEOUT_MS, ...(session && { session }), lastZxid: this.#seen }));
      if (client.session.id === 0n) return this.#expired();
      this.#session = client.session;
      this.#timeoutMs = client.timeoutMs;
      this.#heardAt = beganAt;
      if (session === undefined) {
        this.sessions += 1;
        const held = `${this.name}.${this.sessions}`;
        await this.#ask(create(client, `/held/${held}`, EPHEMERAL));
        this.held = held;
      }
      if (this.#isWatching) await this.#setWatches(client);
      await this.#work(client, signal);
    } finally {
      await client.hangUp();
      // From the packets, because an answer that is awaited is seen after an event that came just behind it.
      for (const packet of client.packets) {
        if (packet.xid === EVENT_XID) this.#record({ is: 'event' });
        else this.#record(this.#ofWatched.get(packet) ?? { is: 'answer', zxid: packet.zxid });
      }
    }
  }

  async #work(client: WireClient, signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      if (this.#writes % 5 < 4) await this.#write(client);
      else {
        await this.#syncAndWatch(client);
        if (this.roams && this.chance.unit() < 0.5) return;
        if (this.chance.unit() < 0.5) await this.#askOfWatched('change', set(client, WATCHED));
      }
    }
  }

  #record(one: Received): void {
    this.received.push(one);
    if (one.is === 'watch') this.#isWatching = true;
    if (one.is === 'event' || one.is === 'expiry') this.#isWatching = false;
  }

  /** As a stock client: the first request of a new connection. */
  async #setWatches(client: WireClient): Promise<void> {
    const request = client.request(OPERATION.setWatches, (body) => {
      body.long(this.#seen);
      for (const paths of [[WATCHED], [], []]) body.list(paths, (path) => body.text(path));
    });
    await this.#ask(request);
    this.watchesMoved += 1;
    // At once, or a later change would excuse an event that had no cause.
    if (client.packets.some(({ xid }) => xid === EVENT_XID)) await this.#watch(client);
  }

  #watch(client: WireClient): Promise<Packet> {
    const read = client.request(OPERATION.exists, (body) => body.text(WATCHED).boolean(true));
    return this.#askOfWatched('watch', read);
  }

  #expired(): void {
    const silentMs = performance.now() - this.#heardAt;
    if (silentMs < this.#timeoutMs) {
      this.shared.violations.push(
        `C13: the session of ${this.name} expired ${silentMs.toFixed()} ms after it was answered`,
      );
    }
    this.#session = undefined;
    this.held = undefined;
    this.#record({ is: 'expiry' });
  }

  async #write(client: WireClient): Promise<void> {
    this.#writes += 1;
    const write: Write = { name: `${this.name}.${this.#writes}`, beganAt: performance.now() };
    this.shared.writes.push(write);
    const { error } = await this.#ask(create(client, `/log/${write.name}.`, SEQUENTIAL));
    if (error !== 0) throw new Error(`a write was refused: ${error}`);
    write.endedAt = performance.now();
  }

  async #syncAndWatch(client: WireClient): Promise<void> {
    this.#writes += 1;
    const { newest } = this.shared;
    await this.#ask(client.request(OPERATION.sync, (body) => body.text('/log')));
    const { zxid } = await this.#watch(client);
    if (zxid < newest)
      this.shared.violations.push(`C5: ${this.name} read ${zxid} after a sync, and ${newest} was answered before`);
  }

  /** The answer is the node's stat, which begins with `czxid` and `mzxid`. */
  async #askOfWatched(is: 'change' | 'watch', request: Promise<Packet>): Promise<Packet> {
    const packet = await this.#ask(request);
    packet.body.long();
    this.#ofWatched.set(packet, { is, zxid: packet.zxid, mzxid: packet.body.long() });
    return packet;
  }

  async #ask(request: Promise<Packet>): Promise<Packet> {
    const beganAt = performance.now();
    const packet = await this.#limited(request);
    this.#heardAt = beganAt;
    if (packet.zxid < this.#seen)
      this.shared.violations.push(`C6: ${this.name} was shown ${packet.zxid} after ${this.#seen}`);
    this.#seen = packet.zxid;
    this.shared.newest = Math.max(this.shared.newest, packet.zxid);
    return packet;
  }

  /** As a stock client: without an answer for two thirds of its time-out it tries another server. */
  async #limited<T>(answer: Promise<T>): Promise<T> {
    const end = new AbortController();
    const late = sleep((this.#timeoutMs * 2) / 3, undefined, { signal: end.signal }).then((): never => {
      throw new Error('no answer');
    });
    late.catch(() => {});
    answer.catch(() => {});
    return Promise.race([answer, late]).finally(() => end.abort());
  }
}

/** What is wrong with the nodes that are there in the end: a write that is missing, there twice, or before one that had ended when it began. */
export function judgeWrites(writes: readonly Write[], nodes: readonly string[]): string[] {
  const violations: string[] = [];
  const orderOf = new Map<string, number>();
  for (const node of nodes) {
    const [name, order] = [node.slice(0, node.lastIndexOf('.')), Number(node.slice(node.lastIndexOf('.') + 1))];
    if (orderOf.has(name)) violations.push(`C3: ${name} was written twice`);
    orderOf.set(name, order);
  }
  for (const { name, endedAt } of writes) {
    if (endedAt !== undefined && !orderOf.has(name)) violations.push(`C3: ${name} was answered, and is not there`);
  }
  const there = writes.filter(({ name }) => orderOf.has(name));
  there.sort((a, b) => orderOf.get(b.name)! - orderOf.get(a.name)!);
  let earliest: Write | undefined; // of those that took effect later, the one that had ended first
  for (const write of there) {
    if (earliest !== undefined && earliest.endedAt! < write.beganAt) {
      violations.push(`C4: ${write.name} took effect before ${earliest.name}, which had ended when it began`);
    }
    if (write.endedAt !== undefined && write.endedAt < (earliest?.endedAt ?? Number.POSITIVE_INFINITY))
      earliest = write;
  }
  return violations;
}
