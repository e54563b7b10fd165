/**
 * A client of ZooKeeper's protocol that hides nothing: it sends what it is asked to send, as many requests at a time as one likes, and
 * keeps what comes back in its order. For moves from other servers, and for tests and measurements that compare them.
 */
import { connect, type Socket } from 'node:net';
import { OPERATION } from './codes.js';
import { JuteReader, JuteWriter } from './jute.js';
import { PacketSplitter } from './packet-splitter.js';

/** Requests whose number is always the same. */
const FIXED_XID: Readonly<Record<number, number>> = {
  [OPERATION.ping]: -2,
  [OPERATION.auth]: -4,
  [OPERATION.setWatches]: -8,
  [OPERATION.setWatches2]: -8,
};

/** One packet from the server. `xid` -1 is an event. */
export interface Packet {
  readonly xid: number;
  readonly zxid: number;
  /** Zero where all went well. */
  readonly error: number;
  /** What follows the header. */
  readonly body: JuteReader;
}

/** What a client needs to take its session up again. */
export interface Session {
  /** 64 bits: a real ZooKeeper uses all of them. */
  readonly id: bigint;
  readonly password: Buffer;
}

export interface ConnectOptions {
  /** Default: this machine. */
  readonly host?: string;
  /** What it asks for. Default: 30,000. */
  readonly timeoutMs?: number;
  /** Default: a new session. */
  readonly session?: Session;
  /** The last change that it says to have seen. Default: 0. */
  readonly lastZxid?: number;
}

const NEW: Session = { id: 0n, password: Buffer.alloc(16) };
const MOST_BYTES = 1 << 24;

export const readLong = (from: JuteReader): bigint => (BigInt(from.int()) << 32n) | BigInt(from.int() >>> 0);
const writeLong = (to: JuteWriter, value: bigint) => to.int(Number(value >> 32n)).int(Number(BigInt.asIntN(32, value)));

interface Waiting {
  readonly xid: number;
  readonly done: (packet: Packet) => void;
  readonly failed: (error: Error) => void;
}

const hungUp = () => new Error('the server hung up');

export class WireClient {
  /** All that came after the answer to `connect`, in its order. Take out what you need no longer. */
  readonly packets: Packet[] = [];
  /** An `id` of 0 says that the session has expired. */
  session: Session = NEW;
  timeoutMs = 0;
  /** Once the server has hung up, or this client has. */
  readonly closed: Promise<void>;
  /** Called for each event as soon as it is there. */
  heard: (event: Packet) => void = () => {};
  readonly #socket: Socket;
  readonly #splitter = new PacketSplitter(MOST_BYTES);
  #waiting: Waiting[] = [];
  #opened: ((answer: JuteReader) => void) | undefined;
  #xid = 0;

  /** Opens a session, or takes one up again. */
  static async connect(port: number, options: ConnectOptions = {}): Promise<WireClient> {
    const client = new WireClient(port, options.host);
    await client.open(options);
    return client;
  }

  /** A connection without a session. */
  constructor(port: number, host = '127.0.0.1') {
    this.#socket = connect({ port, host, noDelay: true });
    this.#socket.on('error', () => {}); // `closed` says it.
    this.closed = new Promise((resolve) => this.#socket.on('close', () => resolve()));
    void this.closed.then(() => {
      for (const { failed } of this.#waiting.splice(0)) failed(hungUp());
    });
    this.#socket.on('data', (chunk) => {
      for (const packet of this.#splitter.split(chunk)) this.#receive(new JuteReader(packet));
    });
  }

  /** @throws Error if the server hangs up without an answer */
  async open({ timeoutMs = 30_000, session = NEW, lastZxid = 0 }: ConnectOptions = {}): Promise<void> {
    const request = new JuteWriter().int(0).long(lastZxid).int(timeoutMs);
    const answer = new Promise<JuteReader>((resolve) => {
      this.#opened = resolve;
    });
    this.raw(writeLong(request, session.id).bytes(session.password).boolean(false).packet());
    const hungUp = this.closed.then((): never => {
      throw new Error('the server hung up on a client that wished to connect');
    });
    const packet = await Promise.race([answer, hungUp]);
    packet.int();
    this.timeoutMs = packet.int();
    this.session = { id: readLong(packet), password: Buffer.from(packet.bytes()!) };
  }

  /** Sends a request, and does not wait for earlier ones. */
  request(operation: number, write: (body: JuteWriter) => void = () => {}): Promise<Packet> {
    const xid = FIXED_XID[operation] ?? ++this.#xid;
    const request = new JuteWriter().int(xid).int(operation);
    write(request);
    return new Promise((done, failed) => {
      if (this.#socket.destroyed) return void failed(hungUp());
      this.#waiting.push({ xid, done, failed });
      this.raw(request.packet());
    });
  }

  raw(bytes: Uint8Array): void {
    this.#socket.write(bytes);
  }

  /** It does not read what the server sends. */
  pause(): void {
    this.#socket.pause();
  }

  /** Ends the connection, and leaves the session. */
  async hangUp(): Promise<void> {
    this.#socket.destroy();
    await this.closed;
  }

  #receive(body: JuteReader): void {
    if (this.#opened !== undefined) {
      this.#opened(body);
      this.#opened = undefined;
      return;
    }
    const packet = { xid: body.int(), zxid: body.long(), error: body.int(), body };
    this.packets.push(packet);
    if (packet.xid === -1) {
      this.heard(packet);
      return;
    }
    // The first, as a rule: authentication alone is answered before what came earlier.
    const at = this.#waiting.findIndex(({ xid }) => xid === packet.xid);
    if (at === -1) throw new Error(`the server answered a request that nobody made: ${packet.xid}`);
    this.#waiting.splice(at, 1)[0]!.done(packet);
  }
}
