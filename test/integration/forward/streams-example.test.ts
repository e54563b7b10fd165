/** The manual's remedies for long responses, its health check, and its log of Tenure's own responses. */
import { once } from 'node:events';
import { createServer } from 'node:http';
import { expect } from 'vitest';
import { withHealthCheck } from '../../../examples/forward/health.js';
import { logged, shutDown, streamEvents } from '../../../examples/forward/streams.js';
import { forwardToLeader } from '../../../lib/forward/index.js';
import { until } from '../../support/until.js';
import { call, type Handler, ignoreOwnStalls, open, test } from './servers.js';

ignoreOwnStalls();

const events: Handler = (req, res, leader) => streamEvents(res, leader.of(req).stopping);
const NO_LIMIT = { drainMs: 600_000, election: { drainMs: 600_000 } };

test('a drain waits neither for a stream whose client has left, nor for one that is open', async ({ servers }) => {
  const { election, port } = await servers.start(events, NO_LIMIT);
  const [leaving, staying] = [open(port).end(), open(port).end()];
  const [, [response]] = await Promise.all([once(leaving, 'response'), once(staying, 'response')]);
  leaving.destroy();
  await Promise.all([election.close(), once(response.resume(), 'end')]);
  expect(await servers.election().leader()).toMatchObject({ reason: 'resigned' });
});

test('a follower closes although a stream that it forwards never ends', async ({ servers }) => {
  const [leader, { election, server, port }] = await servers.pair(events);
  const [response] = await once(open(port).end(), 'response');
  response.on('error', () => {}).resume();
  await Promise.all([once(server, 'close'), shutDown(election, server, 100)]);
  expect(leader.election.state).toBe('leading');
});

test("the log has Tenure's responses, and not the application's", async ({ servers }) => {
  const election = servers.election({ value: { address: 'http://127.0.0.1:1' } });
  election.on('error', () => {}); // LeaderUnreachable
  const leader = forwardToLeader(election, { holdMs: 100 });
  const lines: string[] = [];
  const wrapped = leader.wrap((_req, res) => res.writeHead(503).end());
  const port = await servers.listen(createServer(logged(wrapped, (line) => lines.push(line))));
  await call(port, { method: 'GET' });
  await call(port, { path: '/seats' });
  await until('the log', () => lines.length > 0);
  expect(lines).toEqual(['POST /seats: 503, executed: no']);
});

test('a server that is leaving the balancer fails its health check, and nothing else', async ({ servers }) => {
  const { listener, leaveBalancer } = withHealthCheck((_req, res) => res.end(), 0);
  const port = await servers.listen(createServer(listener));
  const statusOf = async (path: string) => (await call(port, { method: 'GET', path })).status;
  expect(await statusOf('/health')).toBe(200);
  await leaveBalancer();
  expect([await statusOf('/health'), await statusOf('/seats')]).toEqual([503, 200]);
});
