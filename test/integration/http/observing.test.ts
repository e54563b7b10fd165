/** Observing the leader by long polls and by the agent's event stream. */
import { performance } from 'node:perf_hooks';
import { describe, expect } from 'vitest';
import { type Clock, realClock } from '../../../lib/base/clock.js';
import { Latch } from '../../../lib/base/latch.js';
import { Observers } from '../../../lib/http/api/observers.js';
import { ApiTable } from '../../../lib/http/api/table.js';
import { ignoreStalls } from '../../support/ignore-stalls.js';
import { test } from '../../support/scene.js';
import { until } from '../../support/until.js';
import { agentHost, Client, lambdaHost } from './hosts.js';

ignoreStalls();

describe.concurrent('long polls', () => {
  test.for(['agent', 'lambda'] as const)(
    '%s: return the next change, and ignore heartbeats',
    async (kind, { scene }) => {
      const host = kind === 'agent' ? await agentHost(scene) : await lambdaHost(scene.table);
      const observe = (query: string) => host.ask('GET', `/elections/${scene.name}/observe?${query}`);
      const current = (await observe('')).body;
      expect(current).toMatchObject({ term: 0, change: 'none' });
      const a = new Client(host, scene.name, 'a');
      const waiting = observe('after=none&waitMs=25000');
      await a.acquire();
      const elected = (await waiting).body;
      expect(elected).toMatchObject({ term: 1, holder: 'a' });
      await a.send('heartbeat');
      const next = observe(`after=${elected.change}&waitMs=25000`);
      await a.send('heartbeat');
      await a.send('resign');
      expect((await next).body).toMatchObject({ term: 1, reason: 'resigned', previous: 'a' });
      // A missed change is returned immediately.
      expect((await observe(`after=${elected.change}&waitMs=25000`)).body).toMatchObject({ reason: 'resigned' });
    },
  );

  test('return the current status after waitMs', async ({ scene }) => {
    const host = await agentHost(scene);
    const a = new Client(host, scene.name, 'a');
    await a.acquire({ leaseMs: 60_000, renewMs: 10_000 });
    const { change } = (await host.ask('GET', `/elections/${scene.name}/leader`)).body;
    const startedAt = performance.now();
    const reply = await host.ask('GET', `/elections/${scene.name}/observe?after=${change}&waitMs=500`);
    expect(performance.now() - startedAt).toBeGreaterThanOrEqual(499);
    expect(reply.body).toMatchObject({ holder: 'a', change });
  });
});

interface ServerSentEvent {
  readonly event?: string;
  readonly id?: string;
  readonly data?: string;
}

/** Collects the events of a stream, and can disconnect. */
function follow(url: string, headers: Record<string, string> = {}) {
  const cut = new AbortController();
  const events: ServerSentEvent[] = [];
  const ended = (async () => {
    const response = await fetch(url, { headers: { accept: 'text/event-stream', ...headers }, signal: cut.signal });
    expect(response.headers.get('content-type')).toContain('text/event-stream');
    let text = '';
    for await (const part of response.body!.pipeThrough(new TextDecoderStream())) {
      text += part;
      const blocks = text.split('\n\n');
      text = blocks.pop()!;
      for (const block of blocks) {
        const lines = block.split('\n').map((line) => /^(event|id|data): ?(.*)$/.exec(line));
        events.push(Object.fromEntries(lines.flatMap((line) => (line ? [[line[1]!, line[2]!]] : []))));
      }
    }
  })().catch((error: unknown) => {
    if (!cut.signal.aborted) throw error;
  });
  return { events, ended, cut: () => cut.abort() };
}

describe.concurrent('the event stream', () => {
  test('sends each change in order, and only new ones after a reconnect', async ({ scene }) => {
    const host = await agentHost(scene);
    const url = `${host.url}/elections/${scene.name}/observe`;
    const a = new Client(host, scene.name, 'a');
    const first = follow(url);
    await until('the current status', () => first.events.length === 1);
    await a.acquire();
    await until('the election', () => first.events.length === 2);
    await a.send('heartbeat');
    first.cut();
    await first.ended;
    const statuses = first.events.map(({ data }) => JSON.parse(data!) as { term: number; change: string });
    expect(statuses.map(({ term }) => term)).toEqual([0, 1]);
    expect(first.events.map(({ event, id }) => ({ event, id }))).toEqual(
      statuses.map(({ change }) => ({ event: 'office', id: change })),
    );
    const last = first.events.at(-1)!.id!;
    const second = follow(url, { 'last-event-id': last });
    await a.send('resign');
    await until('the vacancy', () => second.events.length === 1);
    expect(JSON.parse(second.events[0]!.data!)).toMatchObject({ term: 1, reason: 'resigned' });
    // A client that reconnects with an old id gets the current status immediately.
    const third = follow(url, { 'last-event-id': last });
    await until('the current status', () => third.events.length === 1);
    second.cut();
    third.cut();
  });

  // Regression: a stream whose write failed leaked its keep-alive timer.
  test('leaks no timer when a write fails', async ({ scene }) => {
    const timers = new Set<object>();
    const clock: Clock = {
      ...realClock,
      after(ms, run) {
        const timer = {};
        timers.add(timer);
        const cancel = realClock.after(ms, () => {
          timers.delete(timer);
          run();
        });
        return () => {
          timers.delete(timer);
          cancel();
        };
      },
    };
    const { tableName, client } = scene.table;
    const table = Object.assign(new ApiTable({ tableName, client }), { clock });
    const broken = { onAbort: () => {}, writeSSE: () => Promise.reject(new Error('gone')) };
    const stream = new Observers(table, new Latch()).stream(broken as never, scene.name, undefined);
    await expect(stream).rejects.toThrow('gone');
    expect(timers.size).toBe(0);
    table.close();
  });

  test('ends with the agent', async ({ scene }) => {
    const host = await agentHost(scene);
    const stream = follow(`${host.url}/elections/${scene.name}/observe`);
    await until('the current status', () => stream.events.length === 1);
    await host.close();
    await stream.ended.catch(() => {}); // a stream that stayed open would time out the test
  });

  test('is refused by the function URL, which suggests long polling', async ({ scene }) => {
    const host = await lambdaHost(scene.table);
    const reply = await host.ask('GET', `/elections/${scene.name}/observe`, undefined, { accept: 'text/event-stream' });
    expect(reply).toMatchObject({ status: 406, body: { code: 'NotAcceptable' } });
    expect(reply.body.detail).toContain('waitMs');
  });
});
