/** A socket that carries packets, and goes no faster than both ends can. */
import type { Socket } from 'node:net';
import type { Clock } from '../../base/clock.js';
import type { ZooKeeperSettings } from '../options.js';
import { BadLength, PacketSplitter } from '../wire/packet-splitter.js';

/** So much may wait for a client to read it: then no more of its requests are taken. */
const FULL_BYTES = 1 << 20;
/** After so many more packets it is hung up on: an event takes much more memory than it has bytes. */
const OVERFULL_PACKETS = 300_000;
/** So long one client is served before the others, and the lease of the gateway, have their turn. */
const TURN_MS = 10;

interface Receiver {
  /** Whether it takes another packet now. It is asked again after each packet that it sends, and by {@link PacketSocket.work}. */
  readonly isReady: boolean;
  take(packet: Buffer): void;
  /** The length of a packet is no length. */
  takeBadLength(length: number): void;
  /** The socket is closed, by whichever end. */
  closed(): void;
}

export class PacketSocket {
  readonly #socket: Socket;
  readonly #receiver: Receiver;
  readonly #backlog: Backlog;
  /** How long it stays open without {@link keep}, and after {@link end} if the client does not close its end. */
  readonly #graceMs: number;
  readonly #clock: Clock;
  /** Calls off that it is closed for its time. */
  #keep: () => void;
  readonly #splitter: PacketSplitter;
  /** Packets that came while others had to be answered first. */
  #inbox: Buffer[] = [];
  #isCorked = false;
  #sentSinceFull = 0;
  /** On the monotonic clock. */
  #turnEndsMs: number | undefined;

  constructor(
    socket: Socket,
    { clock, settings, backlog }: { clock: Clock; settings: ZooKeeperSettings; backlog: Backlog },
    receiver: Receiver,
  ) {
    this.#socket = socket;
    this.#clock = clock;
    this.#graceMs = settings.sessionlessMs;
    this.#backlog = backlog;
    this.#keep = this.#closeLater();
    this.#receiver = receiver;
    this.#splitter = new PacketSplitter(settings.maxPacketBytes);
    socket.setNoDelay(true);
    socket.on('data', (chunk) => this.#receive(chunk));
    socket.on('drain', () => this.work());
    socket.on('error', () => socket.destroy());
    socket.on('close', () => {
      this.#inbox = [];
      this.#keep();
      receiver.closed();
    });
  }

  get isOpen(): boolean {
    return !this.#socket.destroyed;
  }

  /** Hands over the packets that have come, as far as the receiver is ready for them; then the socket is not read. */
  work(): void {
    while (
      this.#inbox.length > 0 &&
      this.isOpen &&
      this.#receiver.isReady &&
      this.#socket.writableLength < FULL_BYTES
    ) {
      if (!this.#hasTurn()) break;
      this.#receiver.take(this.#inbox.shift()!);
    }
    if (this.#inbox.length > 0) this.#socket.pause();
    else if (this.#socket.isPaused()) this.#socket.resume();
  }

  /** All packets of one turn leave together. */
  send(packet: Buffer): void {
    this.#sentSinceFull = this.#socket.writableLength < FULL_BYTES ? 0 : this.#sentSinceFull + 1;
    if (!this.isOpen || this.#sentSinceFull > OVERFULL_PACKETS) return void this.destroy();
    if (!this.#isCorked) {
      this.#isCorked = true;
      this.#socket.cork();
      process.nextTick(() => {
        this.#isCorked = false;
        this.#socket.uncork();
        this.work();
      });
    }
    this.#socket.write(packet);
    this.#backlog.grown(this.#socket);
  }

  /** It stays open from now on. */
  keep(): void {
    this.#keep();
  }

  /** Closes it after what is to be sent, and takes no more. */
  end(last?: Buffer | string): void {
    this.#inbox = [];
    this.#keep();
    this.#keep = this.#closeLater();
    if (last === undefined) this.#socket.end();
    else this.#socket.end(last);
  }

  /** Closes it now. */
  destroy(): void {
    this.#inbox = [];
    this.#socket.destroy();
  }

  /** Starts a turn unless one is running. The remaining packets wait for the next round of the event loop. */
  #hasTurn(): boolean {
    const { mono } = this.#clock.now();
    if (this.#turnEndsMs === undefined) {
      this.#turnEndsMs = mono + TURN_MS;
      setImmediate(() => {
        this.#turnEndsMs = undefined;
        this.work();
      });
    }
    return mono < this.#turnEndsMs;
  }

  #closeLater(): () => void {
    return this.#clock.after(this.#graceMs, () => this.#socket.destroy());
  }

  #receive(chunk: Buffer): void {
    try {
      for (const packet of this.#splitter.split(chunk)) this.#inbox.push(packet);
    } catch (error) {
      if (!(error instanceof BadLength)) throw error;
      return void this.#receiver.takeBadLength(error.length);
    }
    this.work();
  }
}

/** So much may wait for any client: a full socket, and one more node. */
const OWN_BYTES = 2 << 20;
/** For all together that have more. The reads behind a write are answered at once, and may be a hundred of the largest nodes. */
const SHARED_BYTES = 128 << 20;

/** Limits the memory that unsent responses take, across all connections. */
export class Backlog {
  readonly #behind = new Set<Socket>();

  /** More was written to this socket. If that is too much, those that are farthest behind are closed. */
  grown(socket: Socket): void {
    if (socket.writableLength <= OWN_BYTES) return;
    let bytes = 0;
    for (const one of [...this.#behind.add(socket)].sort((a, b) => a.writableLength - b.writableLength)) {
      if (one.destroyed || one.writableLength <= OWN_BYTES) this.#behind.delete(one);
      else {
        bytes += one.writableLength;
        if (bytes > SHARED_BYTES) one.destroy();
      }
    }
  }
}
