/** One call on either transport: it decodes requests and encodes responses in the scheduler's steps, with backpressure. */
import type { Readable } from 'node:stream';
import type { Backlog, Holder } from '../../gateway/backlog.js';
import type { Host } from '../../gateway/protocol.js';
import { Booking } from './booking.js';
import type { Credentials, Duplex, DuplexCall, Receiver, Unary, UnaryCall, Work } from './calls.js';
import type { ClientConnection, Task } from './client-connection.js';
import type { Decoded, Encoded, MessageReader } from './codec.js';
import { Code, ERRORS, notServing, type Status } from './errors.js';
import { BadRequest, CONNECTION_BYTES, STREAM_WINDOW_BYTES } from './limits.js';
import type { Method, MethodName } from './methods.js';
import { isCheapRequest } from './request-cost.js';

/** While this much of a call's output is unsent, it gets no more responses, and its requests wait. */
const FULL_BYTES = 64 << 10;
/** A large value is written in parts of this size, so that the client's progress can be seen. */
const WRITE_BYTES = 256 << 10;
/** Smaller requests are accepted even if their connection holds too much, so that uploads cannot end its keep-alives. */
const SMALL_BYTES = 4 << 10;

const DEADLINE_EXCEEDED: Status = { code: Code.DeadlineExceeded, message: 'context deadline exceeded' };
const INTERNAL: Status = { code: Code.Internal, message: 'tenure: internal error. See the log of the gateway' };
/** For a watch, which clients give up after the code ResourceExhausted. */
const STREAM_OVERLOADED: Status = { ...ERRORS.tooManyRequests, code: Code.Unavailable };
const UNIT_MS: Record<string, number> = { H: 3_600_000, M: 60_000, S: 1_000, m: 1, u: 1e-3, n: 1e-6 };

/** An HTTP request and its response, in the encoding of one transport. */
export interface Channel {
  readonly body: Readable;
  readonly reader: MessageReader;
  readonly requiresLeader: boolean;
  /** The metadata `token` or `authorization`. */
  readonly token: string | undefined;
  /** The header `grpc-timeout`. */
  readonly timeout: string | undefined;
  /** Whether each response must be one write. */
  readonly needsWholeMessages: boolean;
  encode(response: object): Work<Encoded>;
  write(bytes: Buffer, done: () => void): void;
  end(status: Status | undefined): void;
  destroy(): void;
  onClose(listener: () => void): void;
}

/** The shared state of one gateway's calls. */
export interface CallContext {
  readonly host: Host;
  /** The buffers of requests and responses. */
  readonly backlog: Backlog;
  /** The responses in progress. They have their own limit, so that lists do not hold up small calls. */
  readonly responses: Backlog;
  readonly handlers: Readonly<Record<MethodName, unknown>>;
  readonly traffic: { outstanding: number; responses: number; totalMs: number };
}

export class ServerCall implements UnaryCall<object>, DuplexCall<object>, Task, Holder {
  readonly connection: ClientConnection;
  readonly credentials: Credentials;
  place = 0;
  isQueued = false;
  readonly #method: Method;
  readonly #channel: Channel;
  readonly #context: CallContext;
  readonly #startMs: number;
  #cancelDeadline: (() => void) | undefined;
  #cancelListeners: (() => void)[] = [];
  /** `ending`: the outcome is known, and waits behind the responses. `ended`: all is handed to the channel. */
  #state: 'open' | 'ending' | 'ended' | 'closed' = 'open';
  #status: Status | undefined;

  #receiver: Receiver<unknown> | undefined;
  #hasCheapRequest = false;
  #chunks: Buffer[] = [];
  #chunkBytes = 0;
  /** The rest of the chunk that is being read. */
  #messages: Iterator<Decoded> | undefined;
  #hasBodyEnded = false;
  #wantsInput = true;
  #isPaused = false;
  #isBodyPaused = false;
  /** This call's part of the connection's `receivedBytes`. */
  #receivedBytes = 0;

  #steps: (() => void)[] = [];
  #work: Work | undefined;
  /** A response stays here until its last piece has been encoded. */
  #outbox: object[] = [];
  /** Measures, encodes and writes the first of those. */
  #sending: Work | undefined;
  readonly #booking: Booking;
  /** The part of a large piece that the channel does not have yet. */
  #rest: Buffer | undefined;
  #unsentBytes = 0;

  constructor(method: Method, channel: Channel, connection: ClientConnection, context: CallContext) {
    this.connection = connection;
    this.credentials = { token: channel.token?.replace(/^Bearer /, ''), commonName: connection.commonName };
    this.#method = method;
    this.#channel = channel;
    this.#context = context;
    // A whole message takes the memory that it books.
    this.#booking = new Booking(this, connection, context.responses, !channel.needsWholeMessages);
    this.#startMs = context.host.clock.now().mono;
  }

  start(): void {
    const channel = this.#channel;
    this.connection.add(this);
    if (this.#method.kind === 'unary') this.#context.traffic.outstanding++;
    channel.onClose(() => this.closed());
    channel.body.on('data', (chunk: Buffer) => this.#receive(chunk));
    channel.body.on('end', () => {
      this.#hasBodyEnded = true;
      if (this.#wantsInput) this.wake();
    });
    if (channel.timeout !== undefined) this.#setDeadline(channel.timeout);
    if (this.#method.kind === 'duplex') this.wake();
  }

  get address(): string {
    return `a call of ${this.#method.grpcPath} from ${this.connection.address}`;
  }

  get requiresLeader(): boolean {
    return this.#channel.requiresLeader;
  }

  get isOpen(): boolean {
    return this.#state === 'open';
  }

  respond(response: object): void {
    if (!this.isOpen) return;
    this.#outbox.push(response);
    this.#finish(undefined);
  }

  send(response: object): void {
    if (!this.isOpen) return;
    this.#outbox.push(response);
    this.wake();
  }

  end(): void {
    if (this.isOpen) this.#finish(undefined);
  }

  fail(status: Status): void {
    if (this.isOpen) this.#finish(status);
  }

  onCancel(listener: () => void): void {
    if (this.isOpen) this.#cancelListeners.push(listener);
  }

  whenWritable(step: () => void): void {
    if (!this.isOpen) return;
    this.#steps.push(step);
    this.wake();
  }

  inSlices(work: Work): void {
    if (!this.isOpen) return;
    this.#work = work;
    this.wake();
  }

  pause(): void {
    this.#isPaused = true;
  }

  resume(): void {
    if (!this.#isPaused) return;
    this.#isPaused = false;
    // Not at once: the caller may be in the middle of applying a command.
    queueMicrotask(() => this.wake());
  }

  wake(): void {
    this.connection.wake(this);
  }

  get isLight(): boolean {
    return this.#method.isLight;
  }

  get isCheap(): boolean {
    const isReading = this.#wantsInput && this.#steps.length === 0 && !this.#isBusy;
    return this.#hasCheapRequest || (isReading && this.#chunkBytes + this.#channel.reader.buffered <= SMALL_BYTES);
  }

  get isReady(): boolean {
    return this.#mayWork || this.#mayEncode || this.#mayEnd || this.#mayRunStep || this.#mustOpen || this.#mayRead;
  }

  step(): void {
    try {
      // A step that this request adds may be long, so it waits for its own time slice.
      const hadSteps = this.#steps.length > 0;
      if (this.#mustOpen) this.#receiver = (this.#context.handlers[this.#method.name] as Duplex<unknown, object>)(this);
      if (this.#mayRead) this.#read();
      if (hadSteps && this.#mayRunStep) this.#steps.shift()!();
      if (this.#mayWork) this.#runWork();
      while (this.#mayEncode && this.#sendNext());
      if (!this.#isBusy) this.#booking.release();
    } catch (error) {
      if (error instanceof BadRequest) this.#cancel(error.status);
      else this.#crash(error);
    }
    if (!this.#mayEnd) return;
    this.#state = 'ended';
    this.#channel.end(this.#status);
  }

  hangUp(hasLostTable: boolean): void {
    this.#cancel(notServing(this.requiresLeader && this.#method.kind !== 'unary', hasLostTable));
  }

  destroy(): void {
    this.#channel.destroy();
    this.closed();
  }

  closed(): void {
    if (this.#state === 'closed') return;
    const listeners = this.#cancelListeners;
    if (this.isOpen) this.#leaveOpen();
    this.#state = 'closed';
    this.#cancelDeadline?.();
    this.#outbox.length = 0;
    this.#sending = undefined;
    this.#rest = undefined;
    this.#booking.release();
    this.connection.remove(this);
    this.#addUnsent(-this.#unsentBytes);
    this.#notify(listeners);
  }

  get #isFull(): boolean {
    return this.#unsentBytes >= FULL_BYTES || this.#rest !== undefined;
  }

  get #hasRoom(): boolean {
    if (this.#isFull) return false;
    const { connection } = this;
    return (
      this.isLight || (connection.hasRoomFor(this) && this.#context.backlog.hasRoomFor(this, connection.isCaughtUp))
    );
  }

  get #isBusy(): boolean {
    return this.#work !== undefined || this.#outbox.length > 0;
  }

  get #mayWork(): boolean {
    return this.#work !== undefined && this.#booking.hasRoom;
  }

  get #mayEncode(): boolean {
    if (this.#outbox.length === 0) return false;
    // Once it has booked its memory, waiting for others would make it look stalled.
    const hasBegun = this.#sending !== undefined || this.#booking.isAdmitted;
    return (hasBegun ? !this.#isFull : this.#hasRoom) && this.#booking.hasRoom;
  }

  get #mayEnd(): boolean {
    return this.#state === 'ending' && this.#outbox.length === 0 && this.#rest === undefined;
  }

  get #mayRunStep(): boolean {
    return this.#steps.length > 0 && !this.#isBusy && this.#hasRoom;
  }

  get #mustOpen(): boolean {
    return this.#method.kind === 'duplex' && this.#receiver === undefined && this.isOpen;
  }

  get #mayRead(): boolean {
    if (!this.#wantsInput || this.#isPaused || this.#outbox.length > 0 || this.#isFull) return false;
    const hasInput = this.#messages !== undefined || this.#chunks.length > 0 || this.#hasBodyEnded;
    return hasInput && (this.#steps.length === 0 || this.#hasRoom);
  }

  #setDeadline(timeout: string): void {
    const ms = /^\d{1,8}[HMSmun]$/.test(timeout) ? Number.parseInt(timeout, 10) * UNIT_MS[timeout.at(-1)!]! : undefined;
    if (ms === undefined)
      return void this.fail({ code: Code.Internal, message: `malformed grpc-timeout: ${JSON.stringify(timeout)}` });
    this.#cancelDeadline = this.#context.host.clock.after(ms, () => {
      if (this.isOpen && this.#outbox.length === 0 && !this.#isFull) this.#cancel(DEADLINE_EXCEEDED);
      else this.destroy();
    });
  }

  #receive(chunk: Buffer): void {
    if (!this.#wantsInput) return;
    this.#chunks.push(chunk);
    this.#chunkBytes += chunk.length;
    this.wake();
    if (!this.#wantsInput) return;
    this.#countInput();
    const isLarge = this.#receivedBytes > SMALL_BYTES;
    if (isLarge && this.connection.receivedBytes > CONNECTION_BYTES)
      return void this.#cancel(this.#method.kind === 'duplex' ? STREAM_OVERLOADED : ERRORS.tooManyRequests);
    if (this.#chunkBytes < STREAM_WINDOW_BYTES) return;
    this.#isBodyPaused = true;
    this.#channel.body.pause();
  }

  /** Delivers the next request, if it is complete. */
  #read(): void {
    const { reader } = this.#channel;
    const { request } = this.#method;
    if (this.#messages === undefined && this.#chunks.length === 0) {
      reader.end();
      this.#stopInput();
      if (this.#receiver === undefined) this.#deliver(reader.missing(request));
      else this.#receiver.halfClose();
      return;
    }
    if (this.#messages === undefined) {
      const chunk = this.#chunks.shift()!;
      this.#chunkBytes -= chunk.length;
      this.#messages = reader.read(chunk, request);
    }
    const next = this.#messages.next();
    if (!next.done) return void this.#deliver(next.value);
    this.#messages = undefined;
    this.#countInput();
    if (this.#chunks.length === 0) this.#resumeBody();
  }

  #deliver({ message, bytes }: Decoded): void {
    if (this.#receiver !== undefined) return void this.#receiver.message(message);
    this.#stopInput();
    this.#hasCheapRequest = isCheapRequest(this.#method.name, message);
    (this.#context.handlers[this.#method.name] as Unary<unknown, object>)(message, this, bytes);
  }

  /** The rest of the body is read and dropped. */
  #stopInput(): void {
    if (!this.#wantsInput) return;
    this.#wantsInput = false;
    this.#chunks.length = 0;
    this.#messages = undefined;
    this.#channel.reader.clear();
    this.#countInput();
    this.#resumeBody();
  }

  #resumeBody(): void {
    if (this.#isBodyPaused) this.#channel.body.resume();
    this.#isBodyPaused = false;
  }

  #countInput(): void {
    const bytes = this.#wantsInput ? this.#chunkBytes + this.#channel.reader.buffered : 0;
    if (bytes === this.#receivedBytes) return;
    this.connection.receivedBytes += bytes - this.#receivedBytes;
    this.#receivedBytes = bytes;
    this.#context.backlog.update(this, bytes + this.#unsentBytes);
  }

  #runWork(): void {
    const work = this.#work!;
    if (this.#runSlice(work) && this.#work === work) this.#work = undefined;
  }

  /** Returns whether a response is complete. */
  #sendNext(): boolean {
    this.#sending ??= this.#send(this.#outbox[0]!);
    if (!this.#runSlice(this.#sending)) return false;
    this.#sending = undefined;
    this.#outbox.shift();
    return true;
  }

  /** Returns whether the work is done. */
  #runSlice(work: Work): boolean {
    this.#booking.admit();
    const { done = false, value } = work.next();
    if (this.#state !== 'closed') this.#booking.grow(value ?? 0);
    return done;
  }

  *#send(response: object): Work {
    const { bytes, pieces } = yield* this.#channel.encode(response);
    this.#booking.measured(bytes);
    let whole: Buffer | undefined;
    let length = 0;
    for (const piece of pieces) {
      if (this.#channel.needsWholeMessages && piece.length < bytes) {
        whole ??= Buffer.allocUnsafe(bytes);
        piece.copy(whole, length);
      } else this.#write(piece);
      length += piece.length;
      if (length < bytes) yield;
    }
    if (whole !== undefined) this.#write(whole);
  }

  #write(bytes: Buffer): void {
    this.#addUnsent(bytes.length);
    this.#writePiece(bytes);
  }

  #writePiece(bytes: Buffer): void {
    const length = this.#channel.needsWholeMessages ? bytes.length : Math.min(bytes.length, WRITE_BYTES);
    const isLast = length === bytes.length;
    this.#rest = isLast ? undefined : bytes.subarray(length);
    this.#channel.write(isLast ? bytes : bytes.subarray(0, length), () => {
      if (this.#state === 'closed') return;
      if (!isLast) this.#writePiece(this.#rest!);
      this.#context.backlog.update(this, 0); // the client is reading, so it does not count as stalled
      this.#booking.progress();
      this.#addUnsent(-length);
      this.wake();
    });
  }

  #addUnsent(bytes: number): void {
    this.#unsentBytes += bytes;
    this.#context.backlog.update(this, this.#receivedBytes + this.#unsentBytes);
    this.connection.addUnsent(bytes);
  }

  #leaveOpen(): void {
    this.#state = 'ending';
    this.#steps.length = 0;
    this.#work = undefined;
    this.#cancelListeners = [];
    this.#stopInput();
    if (this.#method.kind !== 'unary') return;
    const { traffic, host } = this.#context;
    traffic.outstanding--;
    traffic.responses++;
    traffic.totalMs += host.clock.now().mono - this.#startMs;
  }

  #finish(status: Status | undefined): void {
    this.#status = status;
    this.#leaveOpen();
    this.wake();
  }

  /** Ends the call from this side, and tells the service. */
  #cancel(status: Status): void {
    const listeners = this.#cancelListeners;
    this.fail(status);
    this.#notify(listeners);
  }

  #crash(error: unknown): void {
    this.#context.host.report(error);
    // No status can follow half a message.
    if (this.#sending !== undefined) return void this.destroy();
    this.#outbox.length = 0;
    this.#cancel(INTERNAL);
    this.#status = INTERNAL;
  }

  #notify(listeners: readonly (() => void)[]): void {
    for (const listener of listeners) {
      try {
        listener();
      } catch (error) {
        this.#context.host.report(error);
      }
    }
  }
}
