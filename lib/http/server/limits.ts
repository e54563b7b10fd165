/** How much the servers of this machine take on at a time: the size of a body, and the requests under way. */
import type { HttpBindings } from '@hono/node-server';
import type { MiddlewareHandler } from 'hono';
import { bodyLimit } from 'hono/body-limit';
import type { Refuse } from './guard.js';

/** Streams and requests that wait are under way for as long as they last. */
const MOST_REQUESTS = 2_048;
/** So one client never takes all places. All programs of this machine are one client: they share its address. */
const MOST_PER_CLIENT = 1_280;

/** Refuses larger bodies, before they are read. */
export function limitBody(maxBytes: number, refuse: Refuse): MiddlewareHandler {
  return bodyLimit({
    maxSize: maxBytes,
    onError: () => {
      throw refuse('BodyTooLarge', `The body must have at most ${maxBytes} bytes.`);
    },
  });
}

/** Refuses more requests at a time than a server should hold, of one address and of all. */
export function limitRequests(
  refuse: Refuse,
  { most = MOST_REQUESTS, mostPerClient = MOST_PER_CLIENT } = {},
): MiddlewareHandler<{ Bindings: HttpBindings }> {
  const underWay = new Map<string, number>();
  let all = 0;
  return async (c, next) => {
    const { incoming, outgoing } = c.env;
    const client = incoming.socket.remoteAddress ?? '';
    const mine = underWay.get(client) ?? 0;
    if (all >= most || mine >= mostPerClient) {
      const whose = all >= most ? `${most} requests` : `${mostPerClient} requests from ${client}`;
      throw refuse('Overloaded', `${whose} are under way already. End some of the streams, or ask again later.`);
    }
    all += 1;
    underWay.set(client, mine + 1);
    // Of a stream, too, this comes at its very end, whichever side ended it.
    outgoing.once('close', () => {
      all -= 1;
      const left = underWay.get(client)! - 1;
      if (left === 0) underWay.delete(client);
      else underWay.set(client, left);
    });
    await next();
  };
}
