/**
 * Graceful shutdown of the agent and the console: each rejects new work, answers requests in flight, releases its
 * leases and exits.
 */
import { randomBytes } from 'node:crypto';
import { Agent, request } from 'node:http';
import { describe, expect } from 'vitest';
import { createTable } from '../../../lib/index.js';
import { engineClient, engineEnv, startEngine } from '../../../lib/local/engine/engine.js';
import { ignoreStalls } from '../../support/ignore-stalls.js';
import { LONG_TIMINGS, type Scene } from '../../support/scene.js';
import { until } from '../../support/until.js';
import { addressAt } from '../console/console-client.js';
import { type Cli, type Tenure, test } from './cli.js';

ignoreStalls();

/** Longer than any pause of a busy machine. */
const LEASE = { leaseMs: 30_000, renewMs: 2_000 };

interface Reply {
  readonly status: number;
  // biome-ignore lint/suspicious/noExplicitAny: tests read any field of any response
  readonly body: any;
}

interface Served {
  readonly server: Tenure;
  readonly url: string;
  ask(path: string, body?: object): Promise<Reply>;
}

async function serve(cli: Cli, args: readonly string[]): Promise<Served> {
  const server = cli.start([...args, '--port', '0', '--json']);
  await server.waitForOutput('url', 'out');
  const { url } = JSON.parse(server.out);
  return {
    server,
    url,
    async ask(path, body) {
      const headers = { 'content-type': 'application/json' };
      const sent = body && { method: 'POST', headers, body: JSON.stringify(body) };
      const answer = await fetch(new URL(path, url), sent);
      return { status: answer.status, body: await answer.json() };
    },
  };
}

/** An agent that leads for a client. */
async function leading(cli: Cli, scene: Scene, contactMs: number) {
  const served = await serve(cli, ['agent', '--no-token']);
  const program = randomBytes(12).toString('hex');
  const path = `/elections/${scene.name}`;
  await until('leadership', async () => {
    // Campaigns again in case a busy machine made the client time out.
    await served.ask(`${path}/campaign`, { program, id: 'p', contactMs, ...LEASE });
    return (await served.ask(`${path}/leadership?program=${program}&waitMs=1000`)).body.held;
  });
  return { ...served, program, path };
}

/** Opens a stream of events, waits for the first one, and reads it to its end. */
async function openStream(url: string): Promise<{ readonly ended: Promise<string> }> {
  const answer = await fetch(url, { headers: { accept: 'text/event-stream' } });
  expect(answer.status).toBe(200);
  let text = '';
  const read = async () => {
    for await (const part of answer.body!.pipeThrough(new TextDecoderStream())) text += part;
    return text;
  };
  const ended = read();
  await until('the first event', () => text.includes('event: '));
  return { ended };
}

/** Sends one request, and keeps its connection alive. */
function keepConnection(scene: Scene, url: string): Promise<void> {
  const agent = new Agent({ keepAlive: true });
  scene.afterwards(() => agent.destroy());
  return new Promise((resolve, reject) => {
    const asking = request(url, { agent }, (answer) => answer.resume().once('end', resolve));
    asking.on('error', reject).end();
  });
}

describe.concurrent('agent', () => {
  test('answers pending long polls, and exits', async ({ cli, scene }) => {
    const ada = await scene.candidate({ ...LONG_TIMINGS, id: 'ada' }).lead();
    const { server, ask } = await serve(cli, ['agent', '--no-token']);
    const program = randomBytes(12).toString('hex');
    const path = `/elections/${scene.name}`;
    await ask(`${path}/campaign`, { program, contactMs: 60_000, ...LEASE });
    const waiting = ask(`${path}/leadership?program=${program}&waitMs=25000`);
    const acquiring = ask(`${path}/acquire`, { id: 'q', attempt: randomBytes(12).toString('hex'), waitMs: 25_000 });
    await until('the requests to be in flight', async () => (await ask(`${path}/leader`)).body.holder === 'ada');
    server.kill('SIGTERM');
    expect((await waiting).body).toMatchObject({ held: false, ended: 'the agent was closed' });
    expect(await acquiring).toMatchObject({ status: 503, body: { code: 'Closed' } });
    expect(await server.ended).toMatchObject({ code: 0 });
    expect((await scene.item())?.holder).toEqual({ S: 'ada' });
    await ada.resign();
  });

  test('rejects new work while its client works, and releases the lease when the client resigns', async ({
    cli,
    scene,
  }) => {
    const { server, ask, program, path } = await leading(cli, scene, 25_000);
    server.kill('SIGTERM');
    await until(
      'the client to lose its grant',
      async () => !(await ask(`${path}/leadership?program=${program}`)).body.held,
    );
    const closed = { status: 503, body: { code: 'Closed' } };
    const other = `/elections/${scene.name}-2`;
    expect(await ask(`${other}/campaign`, { program, ...LEASE })).toMatchObject(closed);
    expect(await ask(`${path}/campaign`, { program, ...LEASE })).toMatchObject(closed);
    expect(await ask(`${other}/acquire`, { id: 'q', attempt: randomBytes(12).toString('hex') })).toMatchObject(closed);
    expect(await ask(`${path}/observe`)).toMatchObject(closed);
    expect((await scene.item())?.holder).toEqual({ S: 'p' });
    expect((await ask(`${path}/leadership/resign`, { program })).body).toMatchObject({ released: true });
    expect(await server.ended).toMatchObject({ code: 0 });
    expect((await scene.item())?.reason).toEqual({ S: 'resigned' });
  });

  test('releases the lease of an unresponsive client when the grant expires', async ({ cli, scene }) => {
    const { server } = await leading(cli, scene, 3_000);
    server.kill('SIGTERM');
    expect(await server.ended).toMatchObject({ code: 0 });
    expect((await scene.item())?.reason).toEqual({ S: 'resigned' });
  });

  test('exits despite an open stream and a kept-alive connection', async ({ cli, scene }) => {
    const { server, url } = await serve(cli, ['agent', '--no-token']);
    const stream = await openStream(`${url}/elections/${scene.name}/observe`);
    await keepConnection(scene, `${url}/openapi.json`);
    server.kill('SIGTERM');
    expect(await stream.ended).toContain('event: office');
    expect(await server.ended).toMatchObject({ code: 0 });
  });

  test('exits immediately on a second SIGTERM, leaving the lease to expire', async ({ cli, scene }) => {
    const { server, ask, program, path } = await leading(cli, scene, 25_000);
    server.kill('SIGTERM');
    await until('the first SIGTERM', async () => !(await ask(`${path}/leadership?program=${program}`)).body.held);
    server.kill('SIGTERM');
    expect(await server.ended).toMatchObject({ signal: 'SIGTERM' });
    expect((await scene.item())?.holder).toEqual({ S: 'p' });
  });
});

describe.concurrent('console', () => {
  test('sends an end event and exits, despite a kept-alive connection', async ({ cli, scene }) => {
    const { server, url } = await serve(cli, ['console', scene.name]);
    const stream = await openStream(addressAt(url, '/events'));
    await keepConnection(scene, url);
    server.kill('SIGTERM');
    expect(await stream.ended).toContain('event: end');
    expect(await server.ended).toMatchObject({ code: 0 });
  });

  test('exits while the table is unresponsive', async ({ cli, scene }) => {
    const engine = await startEngine({ engine: 'dynoxide' });
    scene.afterwards(() => engine.stop());
    const client = engineClient(engine.endpoint);
    await createTable({ client, tableName: 'tenure' });
    client.destroy();
    const server = cli.start(['console', 'billing', '--port', '0', '--json'], {
      env: { ...engineEnv(engine.endpoint), TENURE_TABLE: 'tenure' },
    });
    await server.waitForOutput('url', 'out');
    const stream = await openStream(addressAt(JSON.parse(server.out).url, '/events'));
    process.kill(engine.pid!, 'SIGSTOP');
    server.kill('SIGTERM');
    expect(await stream.ended).toContain('event: end');
    expect(await server.ended).toMatchObject({ code: 0 });
  });
});
