/** The UDP transport for wake-up hints. All elections in a process share one socket for each address. */

import type { Socket } from 'node:dgram';
import { processWide } from '../../base/process-wide.js';
import { advertisedAddress, bindEndpoint, sendDatagram, socketFor } from '../../base/udp.js';
import type { WakeOptions } from '../options.js';
import { type Hint, hintText, parseHint } from './hint.js';

/** A candidate that listens for hints, and its address. */
export interface WakeTarget {
  readonly id: string;
  readonly wakeAt: string;
}

/** Sends and receives the wake-up hints of one election. */
export interface Datagrams {
  /** The address that others send to; undefined while not listening. */
  readonly address: string | undefined;
  /**
   * @param listening called once `address` is known
   * @param failed called if listening fails; sending still works
   */
  listen(onHint: (hint: Hint) => void, listening: () => void, failed: (cause: Error) => void): void;
  /** Sends one datagram to each address, with its index as `turn`. Delivery is not guaranteed. */
  send(vacated: Omit<Hint, 'turn'>, to: readonly string[]): void;
  close(): void;
}

interface Shared {
  readonly socket: Socket;
  readonly listeners: Map<UdpDatagrams, (hint: Hint) => void>;
}

const sockets = processWide('wake-sockets', () => new Map<string, Shared>());

export class UdpDatagrams implements Datagrams {
  readonly #host: string;
  readonly #port: number;
  readonly #advertise: string | undefined;
  #shared: Shared | undefined;
  address: string | undefined;

  constructor(
    private readonly election: string,
    options: WakeOptions,
  ) {
    const { host, port } = bindEndpoint(options);
    this.#host = host;
    this.#port = port;
    this.#advertise = options.advertise;
  }

  listen(onHint: (hint: Hint) => void, listening: () => void, failed: (cause: Error) => void): void {
    const key = `${this.#host} ${this.#port}`;
    const shared = sockets.get(key) ?? open(this.#host, this.#port);
    sockets.set(key, shared);
    this.#shared = shared;
    shared.listeners.set(this, (hint) => {
      if (hint.election === this.election) onHint(hint);
    });
    const { socket } = shared;
    const bound = () => {
      if (this.#shared !== shared) return; // closed in the meantime
      this.address = advertisedAddress(this.#advertise ?? this.#host, socket.address().port);
      listening();
    };
    socket.on('error', (cause) => {
      sockets.delete(key); // so that the next election in this process tries again
      if (this.#shared === shared) failed(cause);
    });
    try {
      socket.address();
      bound();
    } catch {
      socket.once('listening', bound);
    }
  }

  send(vacated: Omit<Hint, 'turn'>, to: readonly string[]): void {
    for (const [turn, address] of to.entries()) sendDatagram(hintText({ ...vacated, turn }), address);
  }

  close(): void {
    const shared = this.#shared;
    this.#shared = undefined;
    this.address = undefined;
    shared?.listeners.delete(this);
    if (shared === undefined || shared.listeners.size > 0) return;
    for (const [key, one] of sockets) if (one === shared) sockets.delete(key);
    shared.socket.close();
  }
}

function open(host: string, port: number): Shared {
  const socket = socketFor(host);
  const listeners: Shared['listeners'] = new Map();
  socket.setMaxListeners(0);
  socket.on('message', (bytes) => {
    const hint = bytes.length > 256 ? undefined : parseHint(bytes.toString());
    if (hint !== undefined) for (const onHint of listeners.values()) onHint(hint);
  });
  socket.bind(port, host);
  socket.unref();
  return { socket, listeners };
}
