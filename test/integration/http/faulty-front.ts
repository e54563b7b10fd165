/** A server in front of an agent, which fails as a function URL can. */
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
}

/** @returns its URL */
export async function faultyFront(scene: Scene, agentUrl: string, options: Options): Promise<string> {
  const { faults, waitMs } = options;
  const server = createServer(async (request, response) => {
    try {
      const sent = await text(request);
      const fault = faults?.[request.url!.split('/').at(-1)!]?.shift();
      if (fault) return fault(response);
      const wish = JSON.parse(sent);
      if (wish.waitMs && waitMs) wish.waitMs = waitMs;
      const headers = { 'content-type': 'application/json' };
      const reply = await fetch(agentUrl + request.url, { method: 'POST', headers, body: JSON.stringify(wish) });
      const body = await reply.text();
      response.writeHead(reply.status, headers).end(body);
    } catch {
      response.destroy(); // the test has ended
    }
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  scene.afterwards(() => server.close().closeAllConnections());
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}
