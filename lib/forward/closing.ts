/** Notices that the application has called `server.close()`, for which Node has no event until it has finished. */
import type { Server, ServerResponse } from 'node:http';
import type { Socket } from 'node:net';

export class KnownServers {
  /** A server that gets its connections from another process has never listened, and is not among them. */
  readonly #haveListened = new Set<Server>();

  /** Whether all have stopped listening. */
  get areClosing(): boolean {
    return this.#haveListened.size > 0 && ![...this.#haveListened].some(({ listening }) => listening);
  }

  /** Takes note of a response's server. @returns whether that is closing */
  see(res: ServerResponse): boolean {
    const { server } = res.req.socket as Socket & { server?: Server };
    if (server?.listening) this.#haveListened.add(server);
    if (server === undefined || server.listening || !this.#haveListened.has(server)) return false;
    // `server.close()` waits for busy connections, and a peer or a balancer would keep them busy for ever.
    res.setHeader('connection', 'close');
    return true;
  }
}
