/** The UDP transport for wake-up hints. All elections in a process share one socket for each address. */

import { processWide } from '../../base/process-wide.js';
import {
  advertisedAddress,
  bindEndpoint,
  type Endpoint,
  openUdp,
  sendDatagram,
  type UdpSocket,
} from '../../base/udp.js';
import { type Hint, hintText, parseHint } from '../../candidate/hint.js';
import type { WakeOptions } from '../options.js';

/** Sends and receives the wake-up hints of one election. */
export interface Datagrams {
  /** The address that others send to; undefined while not listening. */
  readonly address: string | undefined;
  /**
   * @param listening called once `address` is known
   * @param failed called if listening fails; sending still works
   */
  listen(onHint: (hint: Hint) => void, listening: () => void, failed: (cause: Error) => void): void;
  /** Sends one datagram to each address, with its index as `standbyRank`. Delivery is not guaranteed. */
  send(vacated: Omit<Hint, 'standbyRank'>, to: readonly string[]): void;
  close(): void;
}

/** Gets a datagram that is no hint. Returns whether it was meant for this listener, so that no other gets it. */
type OnOther = (bytes: Buffer, from: string) => boolean;

interface Listener {
  onHint(hint: Hint): void;
  readonly onOther?: OnOther;
  listening(port: number): void;
  failed(cause: Error): void;
}

const sockets = processWide('wake-listeners', () => new Map<string, SharedSocket>());

/** A socket and the elections that listen on it. It closes when the last one leaves. */
class SharedSocket {
  readonly #listeners = new Set<Listener>();
  #socket: Awaited<ReturnType<typeof openUdp>> | undefined;

  static at(endpoint: Endpoint): SharedSocket {
    const key = `${endpoint.host} ${endpoint.port}`;
    const shared = sockets.get(key) ?? new SharedSocket(endpoint, () => sockets.delete(key));
    sockets.set(key, shared);
    return shared;
  }

  private constructor(
    endpoint: Endpoint,
    private readonly forget: () => void,
  ) {
    openUdp(endpoint, (bytes, from) => this.#receive(bytes, from)).then(
      (socket) => {
        this.#socket = socket;
        this.#closeIfUnused();
        for (const listener of [...this.#listeners]) listener.listening(socket.port);
      },
      (cause) => {
        forget(); // so that the next election in this process tries again
        for (const listener of this.#listeners) listener.failed(cause);
      },
    );
  }

  add(listener: Listener): void {
    this.#listeners.add(listener);
    if (this.#socket !== undefined) listener.listening(this.#socket.port);
  }

  remove(listener: Listener): void {
    if (this.#listeners.delete(listener)) this.#closeIfUnused();
  }

  send(bytes: Uint8Array, to: string): void {
    this.#socket?.send(bytes, to);
  }

  #receive(bytes: Buffer, from: string): void {
    const hint = bytes.length > 256 ? undefined : parseHint(bytes.toString());
    if (hint === undefined) this.#passToOne(bytes, from);
    else for (const listener of this.#listeners) listener.onHint(hint);
  }

  /** Several workers of one pool get the datagrams round-robin. If each got every datagram, all would claim its task, and all pass it on. */
  #passToOne(bytes: Buffer, from: string): void {
    const taker = [...this.#listeners].find((listener) => listener.onOther?.(bytes, from));
    if (taker !== undefined && this.#listeners.delete(taker)) this.#listeners.add(taker);
  }

  #closeIfUnused(): void {
    if (this.#socket === undefined || this.#listeners.size > 0) return;
    this.forget();
    this.#socket.close();
  }
}

/**
 * Listens for other datagrams on the socket of the hints, so that a process needs only one open port. Without a fixed
 * port, the listener gets a socket of its own, and so an address that reaches only it. Rejects if it cannot bind.
 */
export function shareSocket(options: WakeOptions, onOther: OnOther): Promise<UdpSocket> {
  const endpoint = bindEndpoint(options);
  if (endpoint.port === 0) return openUdp(options, onOther);
  const shared = SharedSocket.at(endpoint);
  return new Promise((resolve, failed) => {
    const close = () => shared.remove(listener);
    const send = (bytes: Uint8Array, to: string) => shared.send(bytes, to);
    const listening = (port: number) =>
      resolve({ address: advertisedAddress(options.advertise ?? endpoint.host, port), send, close });
    const listener: Listener = { onHint() {}, onOther, listening, failed };
    shared.add(listener);
  });
}

export class UdpDatagrams implements Datagrams {
  #stopListening: (() => void) | undefined;
  address: string | undefined;

  constructor(
    private readonly election: string,
    private readonly options: WakeOptions,
  ) {}

  listen(onHint: (hint: Hint) => void, listening: () => void, failed: (cause: Error) => void): void {
    const endpoint = bindEndpoint(this.options);
    const shared = SharedSocket.at(endpoint);
    const listener: Listener = {
      onHint: (hint) => {
        if (hint.election === this.election) onHint(hint);
      },
      listening: (port) => {
        this.address = advertisedAddress(this.options.advertise ?? endpoint.host, port);
        listening();
      },
      failed,
    };
    this.#stopListening = () => shared.remove(listener);
    shared.add(listener);
  }

  send(vacated: Omit<Hint, 'standbyRank'>, to: readonly string[]): void {
    for (const [standbyRank, address] of to.entries()) sendDatagram(hintText({ ...vacated, standbyRank }), address);
  }

  close(): void {
    this.#stopListening?.();
    this.address = undefined;
  }
}
