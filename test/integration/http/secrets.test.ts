/** The agent's token, and that no secret appears in responses, command lines or errors. */
import { chmodSync, existsSync, mkdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, describe, expect, vi } from 'vitest';
import { ignoreStalls } from '../../support/ignore-stalls.js';
import { type Scene, test } from '../../support/scene.js';
import { file, folder, run } from './client-processes.js';
import { agentHost } from './hosts.js';

ignoreStalls();

afterEach(() => vi.unstubAllEnvs());

/** A temporary home folder for the agent and its clients. */
function home(scene: Scene): string {
  const path = folder(scene);
  vi.stubEnv('HOME', path);
  vi.stubEnv('TENURE_AGENT_TOKEN_FILE', '');
  return path;
}

const defaultToken = { token: undefined };

describe('the token', () => {
  test('is created on first start, is private, and is shared by all agents', async ({ scene }) => {
    const kept = join(home(scene), '.tenure', 'agent-token');
    const hosts = await Promise.all([1, 2].map(() => agentHost(scene, defaultToken)));
    expect(statSync(kept).mode & 0o777).toBe(0o600);
    const authorization = `Bearer ${readFileSync(kept, 'utf8').trim()}`;
    for (const host of hosts) {
      expect((await host.ask('GET', '/openapi.json')).status).toBe(401);
      expect((await host.ask('GET', '/openapi.json', undefined, { authorization })).status).toBe(200);
    }
  });

  test.for(['utf8', 'utf16le'] as const)(
    'is read by lease.sh in %s with a byte order mark',
    async (encoding, { scene }) => {
      const tokenFile = join(folder(scene), 'token');
      writeFileSync(tokenFile, '\ufeffa-token_of!some~length\r\n', { encoding, mode: 0o600 });
      const { url } = await agentHost(scene, { ...defaultToken, tokenFile });
      const env = { TENURE_AGENT_TOKEN_FILE: tokenFile, LEASE_MS: '20000' };
      expect(await run(scene, file('lease.sh'), [url, scene.name, 'a', 'true'], env).ended).toBe(0);
    },
  );

  test('is refused if other users can read it', async ({ scene }) => {
    const kept = join(home(scene), '.tenure', 'agent-token');
    mkdirSync(join(kept, '..'));
    writeFileSync(kept, 'a-token-of-some-length');
    chmodSync(kept, 0o644);
    await expect(agentHost(scene, defaultToken)).rejects.toThrow(`chmod 600 ${kept}`);
  });

  test('is found by the clients, and appears on no command line', async ({ scene }) => {
    const at = home(scene);
    const { url } = await agentHost(scene, defaultToken);
    const token = readFileSync(join(at, '.tenure', 'agent-token'), 'utf8').trim();
    // A curl wrapper that records its arguments.
    const calls = join(at, 'calls');
    writeFileSync(join(at, 'curl'), `#!/bin/sh\necho "$@" >>${calls}\nPATH=\${PATH#*:} exec curl "$@"\n`, {
      mode: 0o755,
    });
    const env = { HOME: at, PATH: `${at}:${process.env.PATH}`, LEASE_MS: '20000' };
    const shell = run(scene, file('lease.sh'), [url, scene.name, 'a', 'true'], env);
    await shell.waitFor('a leads term 1');
    expect(await shell.ended).toBe(0);
    const called = readFileSync(calls, 'utf8');
    expect(called).toContain('/acquire');
    expect(called).not.toContain(token);
    expect(called).not.toContain('attempt');
    const python = run(scene, 'python3', [file('worker.py'), url, scene.name, 'b', join(at, 'ledger.sqlite')], env);
    await python.waitFor('charged in term 2');
    python.child.kill('SIGTERM');
    await python.ended;
  });

  test('is not created if authentication is disabled', async ({ scene }) => {
    const at = home(scene);
    await agentHost(scene);
    expect(existsSync(join(at, '.tenure'))).toBe(false);
    rmSync(at, { recursive: true });
  });
});

describe('a response', () => {
  test("omits AWS's message, which names roles and accounts and goes to the log", async ({ scene }) => {
    const secret =
      'User: arn:aws:sts::123456789012:assumed-role/billing/i-0abc is not authorized to perform: dynamodb:GetItem';
    const client = scene.client();
    const refuse = () => async () => {
      throw Object.assign(new Error(secret), { name: 'AccessDeniedException' });
    };
    client.middlewareStack.add(refuse, { step: 'initialize' });
    const reported: unknown[] = [];
    const host = await agentHost(scene, { client, report: (error) => reported.push(error) });
    const { status, body } = await host.ask('GET', `/elections/${scene.name}/leader`);
    expect({ status, code: body.code }).toEqual({ status: 500, code: 'AccessDenied' });
    expect(JSON.stringify(body)).not.toMatch(/arn:|123456789012/);
    expect(String(reported[0])).toContain(secret);
  });

  test('never reveals the owner token', async ({ scene }) => {
    const host = await agentHost(scene);
    await scene.dead();
    const path = `/elections/${scene.name}/leader`;
    expect(JSON.stringify((await host.ask('GET', path)).body)).not.toContain('ghost-attempt');
    await scene.dead({ leaseMs: { S: 'ten' } });
    const { body } = await host.ask('GET', path);
    expect(body.code).toBe('MalformedRecord');
    expect(JSON.stringify(body)).not.toContain('ghost-attempt');
  });
});
