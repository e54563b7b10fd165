/** One route in each framework, wired as in the manual's table for `tenure/forward`. */
import { once } from 'node:events';
import type { RequestListener, Server } from 'node:http';
import type { HttpBindings } from '@hono/node-server';
import type { Forwarder, LeaderContext } from 'tenure/forward';

interface Wiring<State, Body> {
  readonly leader: Forwarder<State>;
  readonly port: number;
  /** That of `node:http` or `node:https`. */
  createServer(listener: RequestListener): Server;
  /** Answers a request for `/`, from JSON to JSON. The framework turns a rejection into a 500. */
  handle(context: LeaderContext<State>, body: Body): Promise<object>;
}

/** Resolves when the server listens, with the function that closes it. */
type Start = <State, Body>(wiring: Wiring<State, Body>) => Promise<() => Promise<unknown>>;

async function listen(server: Server, port: number): ReturnType<Start> {
  await once(server.listen(port, '127.0.0.1'), 'listening');
  return () => once(server.close(), 'close');
}

export const FRAMEWORKS = {
  async Express({ leader, port, createServer, handle }) {
    const { default: express } = await import('express');
    const app = express();
    app.use(express.json());
    app.all('/', async (req, res) => res.json(await handle(leader.of(req), req.body)));
    return listen(createServer(leader.wrap(app)), port);
  },

  async Fastify({ leader, port, createServer, handle }) {
    const { fastify } = await import('fastify');
    const app = fastify({ serverFactory: (handler) => createServer(leader.wrap(handler)) });
    app.all('/', (request) => handle(leader.of(request.raw), request.body as never));
    await app.listen({ port, host: '127.0.0.1' });
    return () => app.close();
  },

  async Hono({ leader, port, createServer, handle }) {
    const [{ Hono }, { getRequestListener }] = await Promise.all([import('hono'), import('@hono/node-server')]);
    const app = new Hono<{ Bindings: HttpBindings }>();
    app.all('/', async (c) => c.json(await handle(leader.of(c.env.incoming), await c.req.json())));
    return listen(createServer(leader.wrap(getRequestListener(app.fetch))), port);
  },
} satisfies Record<string, Start>;
