/** A server in front of an agent, which fails as a function URL can. It also answers a plain Invoke. */
import { once } from 'node:events';
import { createServer, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import type { Scene } from '../../support/scene.js';

export type Fault = (response: ServerResponse) => void;

export const answer =
  (status: number, body: string, headers = {}): Fault =>
  (response) =>
    response.writeHead(status, headers).end(body);
export const throttled = answer(429, '{"Message":"Rate Exceeded."}');

interface Options {
  /** For each route, such as `acquire`, what happens to its next requests. `undefined` lets one pass. */
  readonly faults?: Record<string, (Fault | undefined)[]>;
  /** Shortens each long poll. */
  readonly waitMs?: number;
  /** Sees each request that passes. */
  readonly onRequest?: (headers: Record<string, string>, body: { waitMs: number }) => void;
}

/** @returns its URL */
export async function faultyFront(scene: Scene, agentUrl: string, options: Options): Promise<string> {
  const { faults, waitMs, onRequest } = options;
  const server = createServer(async (request, response) => {
    try {
      const isInvoke = request.url!.endsWith('/invocations');
      const sent = await text(request);
      const event = isInvoke ? JSON.parse(sent) : { rawPath: request.url, headers: request.headers, body: sent };
      const fault = faults?.[event.rawPath.split('/').at(-1)]?.shift();
      if (fault) return fault(response);
      const wish = JSON.parse(event.body);
      onRequest?.(event.headers, wish);
      if (wish.waitMs && waitMs) wish.waitMs = waitMs;
      const headers = { 'content-type': 'application/json' };
      const reply = await fetch(agentUrl + event.rawPath, { method: 'POST', headers, body: JSON.stringify(wish) });
      const body = await reply.text();
      if (isInvoke) response.end(JSON.stringify({ statusCode: reply.status, body }));
      else response.writeHead(reply.status, headers).end(body);
    } catch {
      response.destroy(); // the test has ended
    }
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  scene.afterwards(() => server.close().closeAllConnections());
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}
