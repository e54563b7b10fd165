/** DNS over TCP (RFC 7766): each message follows its length, and a client may send many before it reads. */
import type { Duplex } from 'node:stream';
import type { Host } from '../../gateway/protocol.js';
import type { Runnable, Scheduler } from '../../gateway/scheduler.js';
import { MAX_QUERY_BYTES } from './message.js';

/** A connection is closed after this time without a response, also if it sends a part of a query or reads nothing. */
export const IDLE_MS = 10_000;
export const MAX_CONNECTIONS = 1_000;

export class Connections {
  /** The one that has been idle for longest is first. */
  readonly #open = new Set<Duplex>();

  /** @param respond returns undefined for a message that is no query */
  constructor(
    private readonly host: Pick<Host, 'clock' | 'warn'>,
    private readonly scheduler: Scheduler,
    private readonly respond: (query: Buffer) => Buffer | Promise<Buffer> | undefined,
  ) {}

  get size(): number {
    return this.#open.size;
  }

  accept(socket: Duplex): void {
    this.#makeRoom();
    let received: Buffer = Buffer.alloc(0);
    let cancelTimeout = () => {};
    /** For a response. Those after it keep their order. */
    let isWaiting = false;
    const markActive = () => {
      cancelTimeout();
      cancelTimeout = this.host.clock.after(IDLE_MS, () => socket.destroy());
      this.#open.delete(socket);
      this.#open.add(socket);
    };
    const nextLength = () => (received.length < 2 ? 0 : received.readUInt16BE(0));
    const hasQuery = () => received.length >= 2 + nextLength();
    /** More is read only when all that came is answered, so a connection holds one chunk and one response. */
    const readOn = () => {
      if (nextLength() > MAX_QUERY_BYTES) socket.destroy();
      else if (hasQuery() || isWaiting) socket.pause();
      else if (socket.readableEnded) socket.end();
      else socket.resume();
    };
    const send = (response: Buffer) => {
      markActive();
      socket.write(Buffer.concat([Uint8Array.of(response.length >> 8, response.length), response]));
      readOn();
    };
    const sendLater = async (pending: Promise<Buffer>) => {
      isWaiting = true;
      const response = await pending;
      isWaiting = false;
      if (socket.destroyed) return;
      send(response);
      this.scheduler.wake(runnable);
    };
    const runnable: Runnable = {
      isLight: false,
      get isReady() {
        return hasQuery() && !isWaiting && !socket.destroyed && !socket.writableNeedDrain;
      },
      step: () => {
        const query = received.subarray(2, 2 + nextLength());
        received = received.subarray(2 + query.length);
        const response = this.respond(query);
        if (response === undefined) socket.destroy();
        else if (response instanceof Promise) void sendLater(response);
        else send(response);
      },
    };
    // A client may close its side as soon as it has sent its queries.
    socket.allowHalfOpen = true;
    socket.on('data', (chunk: Buffer) => {
      received = received.length === 0 ? chunk : Buffer.concat([received, chunk]);
      readOn();
      this.scheduler.wake(runnable);
    });
    socket.on('drain', () => this.scheduler.wake(runnable));
    socket.on('end', readOn);
    socket.on('error', () => {}); // 'close' follows
    socket.on('close', () => {
      cancelTimeout();
      this.#open.delete(socket);
    });
    markActive();
  }

  close(): void {
    for (const socket of this.#open) socket.destroy();
  }

  /** Refusing the new connection instead would let idle ones shut everyone out. */
  #makeRoom(): void {
    for (const idlest of this.#open) {
      if (this.#open.size < MAX_CONNECTIONS) return;
      this.#open.delete(idlest);
      idlest.destroy();
      const message = `DNS has ${MAX_CONNECTIONS} TCP connections, which is its limit, so the one that was idle for longest was closed.`;
      this.host.warn('dnsConnections', `${message} Use a forwarder, or add gateways.`);
    }
  }
}
