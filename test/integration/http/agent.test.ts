/** The agent's managed candidates, request checks and options. */
import { randomBytes } from 'node:crypto';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer, request } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { performance } from 'node:perf_hooks';
import { describe, expect } from 'vitest';
import { type AgentOptions, startAgent } from '../../../lib/http/agent/agent.js';
import { ignoreStalls } from '../../support/ignore-stalls.js';
import { LONG_TIMINGS, type Scene, test, untilAborted } from '../../support/scene.js';
import { sleep, until } from '../../support/until.js';
import { agentHost } from './hosts.js';

ignoreStalls();

/** A client timeout well below the lease. */
const TIMING_OUT = { contactMs: 5_000, leaseMs: 12_000, renewMs: 2_400 };

/** A client of the agent. */
class Program {
  readonly id = randomBytes(12).toString('hex');

  constructor(
    private readonly host: Awaited<ReturnType<typeof agentHost>>,
    private readonly election: string,
  ) {}

  campaign(options: object = {}) {
    return this.post('campaign', { leaseMs: 6_000, renewMs: 2_000, ...options });
  }

  leadership(waitMs = 0) {
    const query = `program=${this.id}&waitMs=${waitMs}`;
    return this.host.ask('GET', `/elections/${this.election}/leadership?${query}`);
  }

  post(what: string, body: object = {}) {
    return this.host.ask('POST', `/elections/${this.election}/${what}`, { program: this.id, ...body });
  }

  /** Polls until it may work. Throws if the candidacy has ended. */
  async lead() {
    const body = await until('leadership', async () => {
      const { body } = await this.leadership(5_000);
      return (body.held || body.ended !== undefined) && body;
    });
    if (!body.held) throw new Error(`The candidacy has ended: ${body.ended}`);
    return body;
  }
}

describe.concurrent('managed candidates', () => {
  test.for([
    ['priority', true],
    [undefined, false],
  ] as const)('with `yieldTo` %s, hands over to a higher priority: %s', async ([yieldTo, yields], { scene }) => {
    const host = await agentHost(scene);
    const program = new Program(host, scene.name);
    await program.campaign({ id: 'fallback', yieldTo, renewMs: 300 });
    await program.lead();
    void scene.candidate({ priority: 1 }).election.run(untilAborted);
    const beatOf = (item: Awaited<ReturnType<Scene['item']>>) => Number(item?.beat?.N);
    const challenged = await until('the challenge', async () => {
      const item = await scene.item();
      return item?.challenger !== undefined && item;
    });
    await until('its answer', async () => {
      const { held } = (await program.leadership()).body;
      return !held || beatOf(await scene.item()) > beatOf(challenged) + 2;
    });
    expect((await program.leadership()).body.held).toBe(!yields);
    await program.post('leadership/resign');
  });

  test('campaigns, leads, proclaims and resigns', async ({ scene }) => {
    const host = await agentHost(scene);
    const program = new Program(host, scene.name);
    expect((await program.campaign({ id: 'p', value: 'one' })).body).toMatchObject({
      id: 'p',
      held: false,
      contactMs: 6_000,
    });
    const led = await program.lead();
    expect(led).toMatchObject({ state: 'leading', term: 1 });
    expect(led.remainingMs).toBeLessThanOrEqual(5_400); // the lease minus drift and the step-down margin
    expect((await program.campaign({ id: 'p', value: 'one' })).body).toMatchObject({ held: true, term: 1 });
    expect((await program.campaign({ id: 'q' })).body).toMatchObject({ code: 'Busy' });
    await program.lead();
    await program.post('leadership/proclaim', { term: 1, value: 'two' });
    const leaderReply = await host.ask('GET', `/elections/${scene.name}/leader`);
    expect(leaderReply.body).toMatchObject({ holder: 'p', value: 'two' });
    expect((await program.post('leadership/proclaim', { term: 7, value: 'x' })).body).toMatchObject({
      code: 'LeadershipLost',
    });
    expect(await host.ask('GET', `/leader?election=${scene.name}`)).toMatchObject({
      status: 200,
      body: { id: 'p', term: 1 },
    });
    expect((await program.post('leadership/resign')).body).toMatchObject({ id: 'p', released: true });
    expect(await host.ask('GET', `/leader?election=${scene.name}`)).toMatchObject({
      status: 503,
      body: { code: 'NotLeading' },
    });
    expect((await program.leadership()).body).toMatchObject({ held: false, ended: 'the program resigned' });
    expect((await scene.item())?.reason).toEqual({ S: 'resigned' });
  });

  test('resigns for an unresponsive client, but not before its grant expires', async ({ scene }) => {
    const host = await agentHost(scene);
    const program = new Program(host, scene.name);
    await program.campaign(TIMING_OUT);
    await program.lead();
    const sentAt = performance.now();
    const { body } = await program.leadership();
    expect(body.remainingMs).toBeLessThanOrEqual(TIMING_OUT.contactMs);
    await until('the release', async () => (await scene.item())?.holder === undefined);
    expect(performance.now() - sentAt).toBeGreaterThanOrEqual(body.remainingMs);
    expect((await program.leadership()).body).toMatchObject({
      held: false,
      ended: 'the program did not ask for 5000 ms',
    });
    const next = scene.candidate();
    expect((await next.lead()).term).toBe(2);
  });

  test('keeps the lease after a challenge until the grant expires', async ({ scene }) => {
    const host = await agentHost(scene);
    const program = new Program(host, scene.name);
    // The client must not time out while its grant expires, however slow the machine.
    await program.campaign({ contactMs: 60_000 });
    await program.lead();
    const operator = scene.candidate(LONG_TIMINGS);
    // The grant counts from before the request is sent.
    const sentAt = performance.now();
    const { body } = await program.leadership();
    expect((await operator.election.challenge()).challenged).toBe(true);
    await until('the leadership change', async () => {
      const item = await scene.item();
      return item?.holder === undefined || Number(item.term?.N) > 1;
    });
    expect(performance.now() - sentAt).toBeGreaterThanOrEqual(body.remainingMs);
    // It keeps campaigning, and wins the next term.
    expect((await program.lead()).term).toBe(2);
  });

  test('a second client process does not share a term, and takes over when the first times out', async ({ scene }) => {
    const host = await agentHost(scene);
    const [first, second] = [new Program(host, scene.name), new Program(host, scene.name)];
    await first.campaign(TIMING_OUT);
    await first.lead();
    expect(await second.campaign()).toMatchObject({ status: 409, body: { code: 'Busy' } });
    expect((await second.leadership()).body).toMatchObject({ code: 'Busy' });
    expect((await second.post('leadership/resign')).body).toMatchObject({ code: 'Busy' });
    await until('its turn', async () => (await second.campaign()).status === 200);
    expect((await second.lead()).term).toBe(2);
    expect((await first.leadership()).body).toMatchObject({ code: 'Busy' });
  });

  test('resigns when the health check of the client fails', async ({ scene }) => {
    let healthy = true;
    const health = createServer((_, answer) => answer.writeHead(healthy ? 204 : 500).end());
    await new Promise<void>((resolve) => health.listen(0, '127.0.0.1', resolve));
    scene.afterwards(() => health.close());
    const host = await agentHost(scene);
    const program = new Program(host, scene.name);
    const { port } = health.address() as AddressInfo;
    await program.campaign({ healthUrl: `http://127.0.0.1:${port}/healthz` });
    expect((await program.lead()).term).toBe(1);
    healthy = false;
    await until('the end', async () => !(await program.leadership()).body.held);
    await program.leadership();
    await until('the release', async () => (await scene.item())?.reason?.S === 'resigned');
  });

  test('closing the agent releases the lease once the client has resigned', async ({ scene }) => {
    const host = await agentHost(scene);
    const program = new Program(host, scene.name);
    await program.campaign();
    await program.lead();
    const closing = host.close();
    await until('the program sees it', async () => (await program.leadership()).body.held === false);
    await program.post('leadership/resign');
    await closing;
    expect((await scene.item())?.holder).toBeUndefined();
    await expect(program.leadership()).rejects.toThrow();
  });

  test('closing the agent gives notice, and lets the client work until the next heartbeat is due', async ({
    scene,
  }) => {
    const host = await agentHost(scene);
    const program = new Program(host, scene.name);
    await program.campaign({ leaseMs: 900_000, renewMs: 300_000 });
    await program.lead();
    const closing = host.close();
    await until('the notice', async () => (await scene.item())?.challenger);
    expect((await program.leadership()).body).toMatchObject({ held: true, term: 1 });
    expect((await host.ask('GET', `/elections/${scene.name}/leader`)).body).not.toHaveProperty('challenger');
    // A client that stops by itself need not wait for that heartbeat.
    expect((await program.post('leadership/resign')).body.released).toBe(true);
    await closing;
  });

  test.for(['a shutdown', 'a hand-over'])(
    'keeps the lease for a client that is finishing after %s',
    async (stop, { scene }) => {
      const host = await agentHost(scene);
      const program = new Program(host, scene.name);
      await program.campaign();
      await program.lead();
      if (stop === 'a shutdown') void host.close();
      else await scene.candidate(LONG_TIMINGS).election.challenge();
      await until('the stop', async () => !(await program.leadership()).body.held);
      const stoppedAt = performance.now();
      while (performance.now() - stoppedAt < 7_000) {
        expect((await program.leadership()).body).toMatchObject({ held: false, finishMs: expect.any(Number) });
        await sleep(100);
      }
      expect(await scene.item()).toMatchObject({ term: { N: '1' }, holder: expect.anything() });
      expect((await program.post('leadership/resign')).body.released).toBe(true);
    },
  );

  test('grants no time to finish beyond `drainMs`', async ({ scene }) => {
    const host = await agentHost(scene);
    const program = new Program(host, scene.name);
    await program.campaign({ drainMs: 1_000 });
    await program.lead();
    await scene.candidate(LONG_TIMINGS).election.challenge();
    const granted: number[] = [];
    await until('the release', async () => {
      granted.push((await program.leadership()).body.finishMs ?? 0);
      return (await scene.item())?.holder === undefined;
    });
    expect(Math.max(...granted)).toBeLessThanOrEqual(1_000);
  });

  test('reports NoCandidate before a campaign', async ({ scene }) => {
    const program = new Program(await agentHost(scene), scene.name);
    expect(await program.leadership()).toMatchObject({ status: 404, body: { code: 'NoCandidate' } });
  });
});

/** Sends a request with an arbitrary Host header, which `fetch` does not allow. */
function status(port: number, headers: Record<string, string>): Promise<number | undefined> {
  return new Promise((resolve, reject) => {
    const asking = request({ host: '127.0.0.1', port, path: '/openapi.json', headers }, (answer) => {
      answer.resume();
      resolve(answer.statusCode);
    });
    asking.on('error', reject).end();
  });
}

const portOf = (url: string) => Number(new URL(url).port);

describe('request checks', () => {
  test('accepts only loopback and allowed host names, which prevents DNS rebinding', async ({ scene }) => {
    const port = portOf((await agentHost(scene, { allowedHosts: ['Sidecar'] })).url);
    for (const host of ['127.0.0.1', `127.0.0.1:${port}`, 'localhost:1', '[::1]:80', 'sidecar:7654', 'LOCALHOST']) {
      expect(await status(port, { host }), host).toBe(200);
    }
    for (const host of ['example.com', `evil.example:${port}`, '127.0.0.1.example.com', '10.0.0.1']) {
      expect(await status(port, { host }), host).toBe(421);
    }
  });

  test('rejects cross-origin requests, including those from other local ports', async ({ scene }) => {
    const port = portOf((await agentHost(scene)).url);
    for (const origin of ['https://example.com', 'null', `http://localhost:${port}`, `http://127.0.0.1:${port + 1}`]) {
      expect(await status(port, { origin }), origin).toBe(403);
    }
    expect(await status(port, { origin: `http://127.0.0.1:${port}` })).toBe(200);
    // Images and frames send no Origin, but do send Sec-Fetch-Site.
    for (const site of ['cross-site', 'same-site'])
      expect(await status(port, { 'sec-fetch-site': site }), site).toBe(403);
    for (const site of ['none', 'same-origin']) expect(await status(port, { 'sec-fetch-site': site }), site).toBe(200);
  });

  test('with beyondThisMachine, accepts allowed names and any IP address', async ({ scene }) => {
    const token = 'a-token-of-some-length';
    const options = { host: '0.0.0.0', beyondThisMachine: true, allowedHosts: ['tenure.internal'], token };
    const port = portOf((await agentHost(scene, options)).url);
    const authorization = `Bearer ${token}`;
    for (const host of ['tenure.internal', '10.0.0.7:7654', '[fd00::7]']) {
      expect(await status(port, { host, authorization }), host).toBe(200);
    }
    expect(await status(port, { host: 'example.com', authorization })).toBe(421);
  });

  test('keeps connections for longer than a load balancer does', async ({ scene }) => {
    const { headers } = await (await agentHost(scene)).ask('GET', '/openapi.json');
    expect(Number(/timeout=(\d+)/.exec(headers.get('keep-alive') ?? '')?.[1])).toBeGreaterThan(60);
  });

  test('rejects requests without the configured token', async ({ scene }) => {
    const token = 'a-token-of-some-length';
    const folder = mkdtempSync(join(tmpdir(), 'tenure-token-'));
    scene.afterwards(() => rmSync(folder, { recursive: true }));
    writeFileSync(join(folder, 'token'), `${token}\n`, { mode: 0o600 });
    for (const options of [{ token }, { tokenFile: join(folder, 'token') }]) {
      const port = portOf((await agentHost(scene, options)).url);
      expect(await status(port, {})).toBe(401);
      expect(await status(port, { authorization: 'Bearer another' })).toBe(401);
      expect(await status(port, { authorization: token })).toBe(401);
      expect(await status(port, { authorization: `Bearer ${token}` })).toBe(200);
    }
  });
});

describe('invalid options', () => {
  const refused: [string, Record<string, unknown>, RegExp][] = [
    ['no table', { tableName: undefined }, /`tableName` must be the name or ARN of a DynamoDB table, but is undefined/],
    ['an unknown option', { ports: 1 }, /Unknown option `ports`. An agent accepts: tableName, client,/],
    ['a port', { port: 70_000 }, /`port` must be a whole number from 0 to 65535, but is 70000/],
    [
      'a non-loopback host',
      { host: '0.0.0.0' },
      /`host` must be 127.0.0.1, localhost or ::1, unless `beyondThisMachine` is/,
    ],
    [
      'a non-loopback host without a token',
      { host: '0.0.0.0', beyondThisMachine: true, token: false },
      /`token` must be omitted or a string when other machines/,
    ],
    ['a short token', { token: 'short' }, /The token must have 16 or more visible ASCII characters/],
    ['a token that is not a string', { token: 7 }, /The token must have 16 or more/],
    [
      'a missing token file',
      { tokenFile: '/nowhere/token' },
      /token file "\/nowhere\/token" does not exist.*`tokenFile`/,
    ],
    ['two tokens', { token: 'x'.repeat(16), tokenFile: '/x' }, /`tokenFile` must be omitted when `token` is set/],
    [
      'names of hosts',
      { allowedHosts: 'me' },
      /`allowedHosts` must be an array of host names without ports, but is "me"/,
    ],
    ['no elections', { elections: [] }, /`elections` must be the names of one or more elections, but is \[\]/],
    ['a name', { elections: ['a b'] }, /`name` must be 1 to 64 letters/],
    ['a drift', { drift: 1 }, /`drift` must be a number from 0.0001 to 0.25/],
    ['a report that is no function', { report: 'stderr' }, /`report` must be a function, but is "stderr"/],
    ['a flag', { multiRegion: 'yes' }, /`?multiRegion`? must be/],
    ['a time-out', { requestTimeoutMs: 1 }, /`requestTimeoutMs` must be a whole number of milliseconds from 5/],
    ['a client', { client: {} }, /`client` must be a DynamoDBClient or DynamoDBDocumentClient/],
  ];

  test.for(refused)('%s', async ([, options, message]) => {
    const token = 'tokenFile' in options ? undefined : false;
    const all = { tableName: 'tenure', port: 0, token, ...options } as unknown as AgentOptions;
    await expect(startAgent(all)).rejects.toThrow(message);
    await expect(startAgent(all)).rejects.toMatchObject({ code: 'BadOption' });
  });

  test('an invalid token is not echoed', async () => {
    const failed = await startAgent({ tableName: 'tenure', token: 'secret\nsecret secret' }).catch(
      (error: Error) => error,
    );
    expect(failed).toBeInstanceOf(Error);
    expect((failed as Error).message).not.toContain('secret');
  });

  test('a port that is in use is reported', async ({ scene }: { scene: Scene }) => {
    const port = portOf((await agentHost(scene)).url);
    await expect(startAgent({ tableName: 'tenure', port, token: false })).rejects.toThrow(/port \d+: it is in use/);
  });
});
