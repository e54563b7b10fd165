/** Standbys of `tenure run` and of the agent, while DynamoDB refuses their credentials. */
import { describe, expect } from 'vitest';
import type { FaultProxy } from '../../support/fault-proxy.js';
import { LONG_TIMINGS } from '../../support/scene.js';
import { until } from '../../support/until.js';
import { test } from './cli.js';

const LEASE = ['--lease', '30s', '--heartbeat', '2s'];

const refuse = (via: FaultProxy) => via.on(() => ({ kind: 'refuse', name: 'ExpiredTokenException' }));

describe.concurrent('refused credentials', () => {
  test('end `tenure run` if they have never worked', async ({ cli, scene }) => {
    const via = await scene.proxy();
    refuse(via);
    const ended = await cli.run(['run', scene.name, '--endpoint', via.endpoint, ...LEASE, '--', 'true']);
    expect(ended).toMatchObject({ code: 1, err: expect.stringContaining('credentials') });
  });

  test('that have worked are reported by a standby of `tenure run`, which later leads', async ({ cli, scene }) => {
    const leadership = await scene.candidate(LONG_TIMINGS).lead();
    const via = await scene.proxy();
    const standby = cli.start(['run', scene.name, '--endpoint', via.endpoint, '--once', ...LEASE, '--', 'true']);
    await standby.waitForOutput('campaigning');
    const accept = refuse(via);
    await standby.waitForOutput('credentials');
    accept();
    await leadership.resign();
    expect(await standby.ended).toMatchObject({ code: 0, err: expect.stringContaining('elected: term 2') });
  });

  test("that have worked do not end the agent's standby", async ({ cli, scene }) => {
    const leadership = await scene.candidate(LONG_TIMINGS).lead();
    const via = await scene.proxy();
    const agent = cli.start(['agent', '--no-token', '--port', '0', '--json', '--endpoint', via.endpoint]);
    await agent.waitForOutput('url', 'out');
    const url = `${JSON.parse(agent.out).url}/elections/${scene.name}`;
    const program = '0123456789abcdef';
    const body = JSON.stringify({ program, contactMs: 60_000, leaseMs: 30_000, renewMs: 2_000 });
    expect((await fetch(`${url}/leader`)).status).toBe(200);
    await fetch(`${url}/campaign`, { method: 'POST', headers: { 'content-type': 'application/json' }, body });

    const accept = refuse(via);
    const before = via.log.length;
    await until('refused reads', () => via.log.length >= before + 4);
    accept();
    await leadership.resign();
    const session = await until('the end of the campaign', async () => {
      const found = await (await fetch(`${url}/leadership?program=${program}`)).json();
      return (found.held || found.ended) && found;
    });
    expect(session).toMatchObject({ held: true });
  });
});
