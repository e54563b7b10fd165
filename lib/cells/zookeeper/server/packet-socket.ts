/** A socket that carries length-prefixed packets, with backpressure in both directions. The scheduler runs its work. */
import type { Socket } from 'node:net';
import { BadLength, PacketSplitter } from '../../../base/packet-splitter.js';
import type { Holder } from '../../gateway/backlog.js';
import type { Runnable } from '../../gateway/scheduler.js';
import type { Sliced } from '../../gateway/slices.js';
import type { ServerContext } from './context.js';
import type { Notifications } from './watches.js';

/** While this much output is unsent, the client's requests are not processed. */
const FULL_BYTES = 1 << 20;
/** The client is disconnected after this many further packets. */
const OVERFULL_PACKETS = 300_000;
/** The memory of an entry in the outbox. Notifications are shared with their other watchers. */
const ENTRY_BYTES = 32;
/** One step writes this many packets or bytes of the outbox. */
const STEP_PACKETS = 200;
const STEP_BYTES = 32 << 10;
const LIGHT_PACKETS = 10;

/** Yielded between two slices of work. It ends the step. */
export const PAUSE = Symbol('pause');

/** Undefined stands for a notification that the client may not see. */
export type Packets = Generator<Buffer | undefined | typeof PAUSE, void, void>;

/** A packet whose parts are still to be encoded. */
class Pending {
  constructor(readonly parts: Sliced<readonly Buffer[]>) {}
}

type Output = Buffer | Notifications | Pending;

/** Runs `work` as a part of {@link Packets}. */
export function* pausing<T>(work: Sliced<T>): Generator<typeof PAUSE, T, void> {
  for (let next = work.next(); ; next = work.next()) {
    if (next.done) return next.value;
    yield PAUSE;
  }
}

export interface Receiver {
  readonly address: string;
  /** Whether it accepts this packet now. Asked again after each send, and after {@link PacketSocket.wake}. */
  accepts(packet: Buffer): boolean;
  /** Whether this packet is cheap to process and has a small response. */
  isLight(packet: Buffer): boolean;
  /** Whether its response may need {@link PacketSocket.sendInSlices}. */
  isLong(packet: Buffer): boolean;
  onPacket(packet: Buffer): void;
  /** Called for an invalid length prefix. */
  onBadLength(length: number): void;
  encode(notifications: Notifications): Packets;
  /** Called when either side has closed the socket. */
  closed(): void;
}

type SocketContext = Pick<ServerContext, 'clock' | 'settings' | 'backlog' | 'replies' | 'scheduler' | 'warn'>;

export class PacketSocket implements Runnable, Holder {
  readonly #socket: Socket;
  readonly #receiver: Receiver;
  readonly #context: SocketContext;
  /** Cancels the timeout that runs until {@link keepOpen}, and again after {@link end}. */
  #cancelTimeout: () => void;
  readonly #splitter: PacketSplitter;
  /** The received chunks, which are split only as their packets are needed. */
  #inbox: Iterator<Buffer>[] = [];
  /** The first packet that is not processed yet. */
  #next: Buffer | BadLength | undefined;
  /** Notifications that are not encoded yet, and the responses behind them. */
  #outbox: Output[] = [];
  #outboxBytes = 0;
  /** The notifications since the outbox was last empty. */
  #outboxPackets = 0;
  /** The part of the outbox that is being written. */
  #sending: Packets | undefined;
  /** The number of packets in the outbox that are still to be encoded. No request is processed meanwhile. */
  #pending = 0;
  /** Their share of the budget for replies. */
  #pendingBytes = 0;
  /** The rest of the current request. */
  #work: Sliced<void> | undefined;
  #isCorked = false;
  #isEnding = false;
  #hasClientEnded = false;
  #sentSinceFull = 0;

  constructor(socket: Socket, context: SocketContext, receiver: Receiver) {
    this.#socket = socket;
    this.#context = context;
    this.#receiver = receiver;
    this.#cancelTimeout = context.clock.after(context.settings.sessionlessMs, () => {
      const message = `it had no session after ${context.settings.sessionlessMs} ms`;
      context.warn('sessionless', `Disconnected ${this.address}: ${message}.`);
      this.destroy();
    });
    this.#splitter = new PacketSplitter(context.settings.maxPacketBytes);
    socket.setNoDelay(true);
    // A client may close its side while its last request waits for a time slice, as `echo srvr | nc` does.
    socket.allowHalfOpen = true;
    socket.on('data', (chunk: Buffer) => this.#receive(chunk));
    socket.on('end', () => {
      this.#hasClientEnded = true;
      this.#settle();
    });
    socket.on('drain', () => this.wake());
    socket.on('error', () => socket.destroy());
    socket.on('close', () => {
      this.destroy();
      this.#cancelTimeout();
      receiver.closed();
    });
  }

  get address(): string {
    return this.#receiver.address;
  }

  get isOpen(): boolean {
    return !this.#socket.destroyed;
  }

  get isReady(): boolean {
    return this.isOpen && !this.#isFull && (this.#hasOutput || this.#work !== undefined || this.#mayProcess);
  }

  get isLight(): boolean {
    return !this.#isWorking && this.#outboxPackets <= LIGHT_PACKETS && this.#isNextLight;
  }

  /** Whether a request waits for the gateway, and not for the client to read its responses. */
  get isHeldBack(): boolean {
    return (this.#next !== undefined || this.#isWorking) && !this.#isFull;
  }

  step(): void {
    if (this.#hasOutput) this.#writeOutbox();
    if (this.#work !== undefined) {
      if (this.#work.next().done) this.#work = undefined;
    } else if (this.#mayProcess) {
      const next = this.#next!;
      this.#next = this.#split();
      if (next instanceof BadLength) this.#receiver.onBadLength(next.length);
      else this.#receiver.onPacket(next);
    }
    // A large write takes time, which must count against the budget.
    if (this.#isCorked && this.#socket.writableLength > STEP_BYTES) {
      this.#socket.uncork();
      this.#socket.cork();
    }
    this.#settle();
  }

  wake(): void {
    this.#context.scheduler.wake(this);
    this.#settle();
  }

  /** Sends one packet, which may have several parts. */
  send(parts: readonly Buffer[]): void {
    if (!this.#admit(1)) return;
    for (const part of parts) {
      if (this.#hasOutput) this.#enqueue(part);
      else this.#socket.write(part);
    }
    this.#account();
  }

  /**
   * Sends one packet before any later one. It is encoded in this connection's time slice.
   * @param size about how much memory that takes
   */
  sendInSlices(parts: Sliced<readonly Buffer[]>, size: number): void {
    if (!this.#admit(1)) return;
    this.#pending += 1;
    this.#pendingBytes += size;
    this.#context.replies.add(size);
    this.#enqueue(new Pending(parts));
    this.#account();
  }

  /** Goes on with the current request in later steps, and only then takes the next. */
  continueInSlices(work: Sliced<void>): void {
    this.#work = work;
  }

  /** Sends watch events before any later packet. They are encoded in this connection's time slice. */
  notify(notifications: Notifications): void {
    const packets = notifications.reduce((sum, { length }) => sum + length, 0);
    if (!this.#admit(packets)) return;
    this.#outboxPackets += packets;
    this.#enqueue(notifications);
    this.#account();
  }

  /** Cancels the timeout for connections without a session. */
  keepOpen(): void {
    this.#cancelTimeout();
  }

  /** Stops reading, and closes the socket after the pending output. */
  end(last?: Buffer | string): void {
    if (this.#isEnding || !this.isOpen) return;
    if (last !== undefined) this.send([Buffer.from(last)]);
    this.#isEnding = true;
    this.#dropInput();
    this.#cancelTimeout();
    this.#cancelTimeout = this.#context.clock.after(this.#context.settings.sessionlessMs, () => this.destroy());
    this.#settle();
  }

  destroy(): void {
    this.#dropInput();
    this.#outbox = [];
    this.#sending = undefined;
    this.#socket.destroy();
    this.#releaseBudget();
    this.#account();
  }

  get #isFull(): boolean {
    return this.#socket.writableLength >= FULL_BYTES;
  }

  get #hasOutput(): boolean {
    return this.#sending !== undefined || this.#outbox.length > 0;
  }

  get #isWorking(): boolean {
    return this.#pending > 0 || this.#work !== undefined;
  }

  get #isNextLight(): boolean {
    const next = this.#next;
    return next === undefined || (!(next instanceof BadLength) && this.#receiver.isLight(next));
  }

  get #mayProcess(): boolean {
    const next = this.#next;
    if (next === undefined || this.#isWorking) return false;
    if (!(next instanceof BadLength || this.#receiver.accepts(next))) return false;
    if (this.#isNextLight) return true;
    const { backlog, replies } = this.#context;
    if (this.#hasOutput || !backlog.hasRoomFor(this)) return false;
    return next instanceof BadLength || !this.#receiver.isLong(next) || replies.hasRoomFor(this);
  }

  /** Prepares for output, unless the client is too far behind. Packets sent in the same tick are flushed together. */
  #admit(packets: number): boolean {
    if (!this.isOpen || this.#isEnding) return false;
    if (!this.#isFull) this.#sentSinceFull = 0;
    else if (this.#sentSinceFull <= OVERFULL_PACKETS) this.#sentSinceFull += packets;
    else {
      const message = `it has left more than ${OVERFULL_PACKETS} packets unread. Find out why it is slow`;
      this.#context.warn('unreadPackets', `Disconnected ${this.address}: ${message}.`);
      this.destroy();
      return false;
    }
    if (this.#isCorked) return true;
    this.#isCorked = true;
    this.#socket.cork();
    process.nextTick(() => {
      this.#isCorked = false;
      this.#socket.uncork();
      this.wake();
    });
    return true;
  }

  #enqueue(output: Output): void {
    this.#outbox.push(output);
    this.#outboxBytes += heldBy(output);
  }

  #writeOutbox(): void {
    const packets: Buffer[] = [];
    for (let count = 0, bytes = 0; count < STEP_PACKETS && bytes < STEP_BYTES && this.#hasOutput; count++) {
      this.#sending ??= this.#packetsOf(this.#outbox.splice(0));
      const { done, value } = this.#sending.next();
      if (done) this.#sending = undefined;
      else if (value === PAUSE) break;
      else if (value !== undefined) {
        packets.push(value);
        bytes += value.length;
      }
    }
    if (!this.#hasOutput) this.#outboxPackets = 0;
    if (packets.length > 0) this.#socket.write(packets.length === 1 ? packets[0]! : Buffer.concat(packets));
  }

  *#packetsOf(outbox: readonly Output[]): Packets {
    for (const output of outbox) {
      this.#outboxBytes -= heldBy(output);
      if (Buffer.isBuffer(output)) yield output;
      else if (output instanceof Pending) yield* this.#encode(output);
      else yield* this.#receiver.encode(output);
    }
  }

  *#encode({ parts }: Pending): Packets {
    yield PAUSE; // so that the earlier packets are written
    const encoded = yield* pausing(parts);
    this.#socket.cork();
    for (const part of encoded) this.#socket.write(part);
    this.#socket.uncork();
    if (--this.#pending === 0) this.#releaseBudget();
  }

  #releaseBudget(): void {
    if (this.#pendingBytes === 0) return;
    const { replies } = this.#context;
    replies.add(-this.#pendingBytes);
    this.#pendingBytes = 0;
    for (const waiter of replies.takeWaiters()) waiter.wake();
  }

  /** Keeps the socket paused while a packet waits, and ends it once nothing is left to do. */
  #settle(): void {
    const socket = this.#socket;
    if (this.#next !== undefined) socket.pause();
    else if (this.#hasClientEnded && !this.#isEnding && this.#work === undefined) this.end();
    else if (socket.isPaused()) socket.resume();
    if (this.#isEnding && !this.#hasOutput && !socket.writableEnded) socket.end();
    this.#account();
  }

  #account(): void {
    const waiting = this.#next instanceof BadLength ? 0 : (this.#next?.length ?? 0);
    const bytes = this.#socket.writableLength + this.#outboxBytes + this.#splitter.buffered + waiting;
    this.#context.backlog.update(this, this.isOpen ? bytes : 0);
  }

  #receive(chunk: Buffer): void {
    if (this.#isEnding) return;
    this.#inbox.push(this.#splitter.split(chunk));
    this.#next ??= this.#split();
    this.wake();
  }

  #split(): Buffer | BadLength | undefined {
    try {
      for (; this.#inbox.length > 0; this.#inbox.shift()) {
        const { done, value } = this.#inbox[0]!.next();
        if (!done) return value;
      }
      return undefined;
    } catch (error) {
      if (!(error instanceof BadLength)) throw error;
      this.#inbox = [];
      return error;
    }
  }

  #dropInput(): void {
    this.#inbox = [];
    this.#next = undefined;
    this.#work = undefined;
  }
}

const heldBy = (output: Output): number => ENTRY_BYTES + (Buffer.isBuffer(output) ? output.length : 0);
