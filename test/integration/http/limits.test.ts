/** Request limits, and the table reads that many clients cause. */
import { once } from 'node:events';
import { connect } from 'node:net';
import type { HttpBindings } from '@hono/node-server';
import { Hono } from 'hono';
import { describe, expect } from 'vitest';
import { limitRequests } from '../../../lib/http/server/limits.js';
import { listen } from '../../../lib/http/server/listen.js';
import { ignoreStalls } from '../../support/ignore-stalls.js';
import { test } from '../../support/scene.js';
import { until } from '../../support/until.js';
import { agentHost } from './hosts.js';

ignoreStalls();

const STREAMS = 200;

describe.concurrent('an agent', () => {
  test('shares table reads among all streams', async ({ scene }) => {
    const proxy = await scene.proxy();
    const { url } = await agentHost(scene, { client: scene.client(proxy, 10_000) });
    const stop = new AbortController();
    const texts: string[] = [];
    const follow = async (n: number) => {
      const headers = { accept: 'text/event-stream' };
      const answer = await fetch(`${url}/elections/${scene.name}/observe`, { headers, signal: stop.signal });
      texts[n] = '';
      for await (const part of answer.body!.pipeThrough(new TextDecoderStream())) texts[n] += part;
    };
    const following = Array.from({ length: STREAMS }, (_, n) => follow(n).catch(() => {}));
    await until('all streams', () => texts.filter((text) => text !== '').length === STREAMS);
    const before = proxy.requests.GetItem!;
    await scene.dead();
    await until('the change on all streams', () => texts.every((text) => text.includes('ghost')));
    // Polling continues meanwhile, for long on a slow machine, but not once per stream.
    expect(proxy.requests.GetItem! - before).toBeLessThan(STREAMS / 2);
    stop.abort();
    await Promise.all(following);
  });

  test.for(['content-length: 100', 'transfer-encoding: chunked'])(
    'does not report a caller that hangs up after %s',
    async (framing, { scene }) => {
      const reported: unknown[] = [];
      const agent = await agentHost(scene, { report: (error) => reported.push(error) });
      const { host, port } = new URL(agent.url);
      const socket = connect(Number(port), '127.0.0.1');
      const headers = [`host: ${host}`, 'content-type: application/json', 'expect: 100-continue', framing];
      socket.write(`POST /elections/${scene.name}/acquire HTTP/1.1\r\n${headers.join('\r\n')}\r\n\r\n`);
      await once(socket, 'data');
      socket.destroy();
      expect((await agent.ask('GET', `/elections/${scene.name}/leader`)).status).toBe(200);
      expect(reported).toEqual([]);
    },
  );

  test('reports a failure of the table although its caller has hung up', async ({ scene }) => {
    const proxy = await scene.proxy();
    const reported: unknown[] = [];
    const report = (error: unknown) => reported.push(error);
    const { url } = await agentHost(scene, { client: scene.client(proxy, 10_000), report });
    const caller = new AbortController();
    proxy.on(() => {
      caller.abort();
      return { kind: 'refuse', name: 'InternalServerError' };
    });
    await fetch(`${url}/elections/${scene.name}/leader`, { signal: caller.signal }).catch(() => {});
    await until('the report', () => reported.length > 0);
    expect(reported[0]).toMatchObject({ code: 'RequestFailed' });
  });

  test('limits a body of unknown length, and leaves the global Request alone', async ({ scene }) => {
    const before = Request;
    const { url } = await agentHost(scene);
    expect(Request).toBe(before);
    const post = (value: string, ends: boolean) => {
      const body = new ReadableStream({
        start(stream) {
          stream.enqueue(Buffer.from(JSON.stringify({ id: 'a', attempt: 'a'.repeat(16), value })));
          if (ends) stream.close();
        },
      });
      const headers = { 'content-type': 'application/json' };
      return fetch(`${url}/elections/${scene.name}/acquire`, { method: 'POST', headers, body, duplex: 'half' });
    };
    expect((await post('x'.repeat(17_000), false)).status).toBe(413);
    expect((await post('x', true)).status).toBe(200);
  });
});

test('a server rejects requests beyond its limit, and accepts them again when others finish', async ({ scene }) => {
  const app = new Hono<{ Bindings: HttpBindings }>();
  app.onError((error) => new Response(error.message, { status: 503 }));
  app.use(limitRequests((code, detail) => new Error(`${code}: ${detail}`), { max: 10, maxPerClient: 2 }));
  let [open, entered] = [() => {}, 0];
  const opened = new Promise<void>((resolve) => {
    open = resolve;
  });
  app.get('/', async (c) => {
    entered += 1;
    await opened;
    return c.text('done');
  });
  const { server, url } = await listen('A server', app as unknown as Hono, '127.0.0.1', 0);
  scene.afterwards(() => server.close());
  const waiting = [fetch(url), fetch(url)];
  await until('both to be in flight', () => entered === 2);
  const refused = await fetch(url);
  expect(refused.status).toBe(503);
  expect(await refused.text()).toContain('Overloaded: 2 requests from 127.0.0.1 are already in flight');
  open();
  for (const answer of await Promise.all(waiting)) expect(answer.status).toBe(200);
  await until('a free slot', async () => (await fetch(url)).status === 200);
});
