/** A proxy that answers with status 200, but has lost the body or its end. */
import { once } from 'node:events';
import { createServer } from 'node:http';
import { expect } from 'vitest';
import { readAll } from '../../support/fault-proxy.js';
import { ignoreStalls } from '../../support/ignore-stalls.js';
import { test } from '../../support/scene.js';
import { until } from '../../support/until.js';

ignoreStalls();

test.concurrent.for([0, 1])('a candidate leads on although replies are cut to %i bytes', async (bytes, { scene }) => {
  let isDamaging = true;
  const proxy = createServer(async (request, response) => {
    const body = await readAll(request);
    const { authorization, 'content-type': type, 'x-amz-target': target, 'x-amz-date': date } = request.headers;
    const headers = { authorization, 'content-type': type, 'x-amz-target': target, 'x-amz-date': date };
    const reply = await fetch(scene.table.endpoint, { method: 'POST', headers, body });
    const text = await reply.text();
    const isDamaged = isDamaging && reply.ok && target.endsWith('UpdateItem');
    if (isDamaged) isDamaging = false;
    response.writeHead(reply.status).end(isDamaged ? text.slice(0, bytes) : text);
  });
  await once(proxy.listen(0, '127.0.0.1'), 'listening');
  scene.afterwards(() => proxy.close().closeAllConnections());
  const candidate = scene.candidate({ via: { endpoint: `http://127.0.0.1:${proxy.address().port}` } });
  const run = candidate.run();
  await until('its term, although the reply to its acquisition was damaged', () => run.terms.length > 0);
  isDamaging = true;
  await until('a damaged heartbeat', () => !isDamaging);
  const before = candidate.seen('heartbeat').length;
  await until('two more heartbeats', () => candidate.seen('heartbeat').length >= before + 2);
  expect([run.terms, candidate.seen('lost'), candidate.errorCodes()]).toEqual([[1], [], []]);
  expect(candidate.requests.some(({ outcome }) => outcome === 'unknown')).toBe(true);
  await run.stop();
});
