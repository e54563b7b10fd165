/**
 * Passes the end of a task from the process that records it to the callers of `result()` and `gather()`, so that they
 * need not wait for their next poll. Those of the same pool object cannot use its events, because a listener changes
 * which errors are reported.
 *
 * A waiter in another process sends a request to the workers that listen for datagrams. The worker that ends the task
 * replies to the request's source, so the waiter needs no option and no open port. A reply is only a hint: a lost one
 * falls back to polling, and a false one costs one read.
 */
import { BoundedMap } from '../../../base/bounded-map.js';
import { hostToReach, type OpenSocket, openUdp, type UdpSocket } from '../../../base/udp.js';
import { encodeReply, encodeRequests, idOf, parseReply } from './end-datagrams.js';

/** Most requests are for tasks that end on another worker, and nobody withdraws them. So the oldest are forgotten. */
const MAX_REMEMBERED = { tasks: 10_000, waitersOfOne: 4 };

export class TaskEnds {
  /** The waiters of this process, by the id of their task. */
  readonly #listeners = new Map<string, Set<() => void>>();
  /** Those of other processes: for each task their addresses, each with the socket that has received the request. */
  readonly #remote = new BoundedMap<string, BoundedMap<string, UdpSocket>>(MAX_REMEMBERED.tasks);
  /** For this process's requests and their replies, by the host that is bound. Open only while it has a listener. */
  readonly #sockets = new Map<string, Promise<UdpSocket | undefined>>();

  constructor(private readonly openSocket: OpenSocket = openUdp) {}

  /** Calls `listener` whenever a task is said to have ended. @returns a function that unsubscribes */
  subscribe(id: string, listener: () => void): () => void {
    const listeners = this.#listeners.get(id) ?? new Set();
    this.#listeners.set(id, listeners.add(listener));
    return () => {
      if (listeners.delete(listener) && listeners.size === 0) this.#listeners.delete(id);
      if (this.#listeners.size === 0) this.#closeSockets();
    };
  }

  /** Asks a worker to report the ends of these tasks, to which the caller has subscribed. Never rejects. */
  async request(worker: string, address: string, ids: readonly string[]): Promise<void> {
    const socket = await this.#socketOn(hostToReach(address));
    for (const bytes of encodeRequests(worker, ids)) socket?.send(bytes, address);
  }

  /** Remembers a request that a worker of this process has received. */
  remember(ids: readonly string[], from: string, socket: UdpSocket): void {
    for (const id of ids) {
      const waiters = this.#remote.get(id) ?? new BoundedMap(MAX_REMEMBERED.waitersOfOne);
      this.#remote.set(id, waiters.set(from, socket));
    }
  }

  /** Call it once the table has recorded the task's end. */
  announce(key: string): void {
    if (this.#listeners.size === 0 && this.#remote.size === 0) return;
    const id = idOf(key);
    for (const [address, socket] of this.#remote.get(id) ?? []) socket.send(encodeReply(id), address);
    this.#remote.delete(id);
    this.#notify(id);
  }

  #notify(id: string): void {
    for (const listener of this.#listeners.get(id) ?? []) listener();
  }

  /** Resolves to undefined if the socket cannot be opened. The wait then polls, and the next request tries again. */
  #socketOn(host: string): Promise<UdpSocket | undefined> {
    const onMessage = (bytes: Buffer) => {
      for (const id of parseReply(bytes)) this.#notify(id);
    };
    const opening: Promise<UdpSocket | undefined> =
      this.#sockets.get(host) ??
      this.openSocket({ host }, onMessage).catch(() => {
        if (this.#sockets.get(host) === opening) this.#sockets.delete(host);
        return undefined;
      });
    this.#sockets.set(host, opening);
    return opening;
  }

  #closeSockets(): void {
    for (const opening of this.#sockets.values()) void opening.then((socket) => socket?.close());
    this.#sockets.clear();
  }
}
