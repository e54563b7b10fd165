/** The server commands print their address, serve requests there, and exit on a signal. */
import { mkdtempSync, readdirSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect } from 'vitest';
import { WireClient } from '../../../lib/cells/zookeeper/wire/client.js';
import { ignoreStalls } from '../../support/ignore-stalls.js';
import { LONG_TIMINGS } from '../../support/scene.js';
import { until } from '../../support/until.js';
import { test } from './cli.js';

ignoreStalls();

const ADDRESS = /http:\/\/127\.0\.0\.1:\d+\/?(\?token=\S+)?/;

describe.concurrent('server commands', () => {
  test('console: serves the page until SIGTERM', async ({ cli, scene }) => {
    const leadership = await scene.candidate({ ...LONG_TIMINGS, id: 'ada' }).lead();
    const serving = cli.start(['console', scene.name, '--port', '0']);
    await serving.waitForOutput('Ctrl-C', 'out');
    const url = ADDRESS.exec(serving.out)![0];
    expect(url).toContain('token=');
    const page = await fetch(url);
    expect(page.status).toBe(200);
    expect(await page.text()).toContain('<title>');
    serving.kill('SIGTERM');
    expect((await serving.ended).code).toBe(0);
    await leadership.resign();
  });

  test('agent: serves the lease API until SIGINT', async ({ cli, scene }) => {
    const leadership = await scene.candidate({ ...LONG_TIMINGS, id: 'ada' }).lead();
    const serving = cli.start(['agent', scene.name, '--port', '0', '--json', '--no-token']);
    await serving.waitForOutput('url', 'out');
    const { url } = JSON.parse(serving.out);
    const status = await until('the leader', async () => {
      const answer = await fetch(`${url}/elections/${scene.name}/leader`);
      return answer.ok && ((await answer.json()) as { holder?: string });
    });
    expect(status).toMatchObject({ holder: 'ada', term: 1 });
    expect((await fetch(`${url}/elections/another/leader`)).status).toBe(404);
    serving.kill('SIGINT');
    expect((await serving.ended).code).toBe(0);
    await leadership.resign();
  });

  test('serve: a ZooKeeper session moves to another gateway after SIGTERM', async ({ cli, scene }) => {
    const start = async () => {
      const serving = cli.start([
        'serve',
        '--table',
        scene.table.tableName,
        '--cell',
        scene.name,
        '--lease',
        '20s',
        '--zookeeper',
        '0',
        '--admin',
        '0',
        '--json',
      ]);
      await serving.waitForOutput('admin', 'out');
      const { zookeeper, admin } = JSON.parse(serving.out) as { zookeeper: string; admin: string };
      return { serving, admin, port: Number(zookeeper.split(':').at(-1)) };
    };
    const [first, second] = [await start(), await start()];
    expect((await fetch(`${first.admin}/health`)).status).toBe(200);
    const client = await WireClient.connect(first.port);
    first.serving.kill('SIGTERM');
    expect(await first.serving.ended).toMatchObject({ code: 0, err: '' });
    await client.closed;
    const again = await WireClient.connect(second.port, { session: client.session });
    expect(again.session.id).toBe(client.session.id);
  });

  test('serve: --shutdown-delay admits new clients after SIGTERM, until it ends or a second signal comes', async ({
    cli,
  }) => {
    const terminated = async (delay: string) => {
      const serving = cli.start(['serve', '--zookeeper', '0', '--lease', '20s', '--shutdown-delay', delay]);
      await serving.waitForOutput('the data is in', 'out');
      serving.kill('SIGTERM');
      await serving.waitForOutput(`Serving for another ${delay}`, 'out');
      return serving;
    };
    const [brief, patient] = await Promise.all([terminated('10ms'), terminated('1h')]);
    expect(await brief.ended).toMatchObject({ code: 0, err: '' });
    const client = await WireClient.connect(Number(/:(\d+);/.exec(patient.out)![1]));
    patient.kill('SIGTERM');
    expect(await patient.ended).toMatchObject({ code: 0, err: '' });
    await client.closed;
  });

  test('serve: --file keeps the state across a restart', async ({ cli }) => {
    const folder = mkdtempSync(join(tmpdir(), 'tenure-serve-'));
    const start = async () => {
      const serving = cli.start(['serve', '--file', join(folder, 'state.db'), '--zookeeper', '0', '--lease', '20s']);
      await serving.waitForOutput('the data is in', 'out');
      return { serving, port: Number(/:(\d+);/.exec(serving.out)![1]) };
    };
    const before = await start();
    const { session } = await WireClient.connect(before.port);
    const shared = readdirSync(folder).filter((name) => statSync(join(folder, name)).mode & 0o077);
    expect(shared, 'files that other users can read').toEqual([]);
    before.serving.kill('SIGTERM');
    expect((await before.serving.ended).code).toBe(0);
    const after = await start();
    expect((await WireClient.connect(after.port, { session })).session.id).toBe(session.id);
    after.serving.kill('SIGTERM');
    await after.serving.ended;
    rmSync(folder, { recursive: true });
  });

  test('serve: beyond loopback, or with a dataDir, it needs a store; beyond loopback also authentication', async ({
    cli,
  }) => {
    writeFileSync(cli.file('zoo.cfg'), 'dataDir=/var/lib/zookeeper\nclientPort=0\n');
    const network = ['serve', '--zookeeper', '0', '--lease', '20s', '--host', '0.0.0.0'];
    const refusal = (words: string) => ({ code: 2, err: expect.stringContaining(words) });
    for (const args of [network, ['serve', '--config', cli.file('zoo.cfg')]])
      expect(await cli.run(args)).toMatchObject(refusal('--file <path>, or --memory'));
    const open = [...network, '--memory'];
    expect(await cli.run([...open, '--file', 'b'])).toMatchObject(refusal('choose one place'));
    expect(await cli.run(open, { env: { TENURE_NO_AUTH: '0' } })).toMatchObject(refusal('--no-auth'));
    for (const serving of [cli.start([...open, '--no-auth']), cli.start(open, { env: { TENURE_NO_AUTH: '1' } })]) {
      await serving.waitForOutput('the data is in memory', 'out');
      serving.kill('SIGTERM');
      expect((await serving.ended).code).toBe(0);
    }
  });

  test('start-up errors include advice', async ({ cli }) => {
    const port = await cli.run(['console', '--port', '70000']);
    expect(port.code).toBe(2);
    expect(port.err).toContain('from 0 to 65535');
    const missing = await cli.run(['console', '--table', 'no-such-table']);
    expect(missing.code).toBe(1);
    expect(missing.err).toContain('tenure table create');
    const beyond = await cli.run(['agent', '--host', '0.0.0.0']);
    expect(beyond.code).not.toBe(0);
    expect(beyond.err).toContain('beyondThisMachine');
    const places = await cli.run(['serve', '--cell', 'a', '--file', 'b']);
    expect([places.code, places.err]).toEqual([2, expect.stringContaining('choose one place')]);
    const folder = await cli.run(['serve', '--file', tmpdir(), '--zookeeper', '0']);
    expect([folder.code, folder.err]).toEqual([1, expect.stringContaining('Name a new file')]);
    const unnamed = await cli.run(['serve', '--table', 'cells']);
    expect([unnamed.code, unnamed.err]).toEqual([2, expect.stringContaining('--table has no effect without --cell')]);
    const absent = await cli.run(['serve', '--cell', 'a']);
    expect([absent.code, absent.err]).toEqual([1, expect.stringContaining('tenure table create --cells')]);
  });

  test('status: shows the next candidate if there is a roster', async ({ cli, scene }) => {
    const timings = { ...LONG_TIMINGS, succession: 'seniority', rosterMs: 2_000 } as const;
    const leadership = await scene.candidate({ ...timings, id: 'ada' }).lead();
    const stop = new AbortController();
    const ben = scene.candidate({ ...timings, id: 'ben' });
    const campaign = ben.election.run(() => {}, { signal: stop.signal });
    await until('both are listed', async () => (await ben.election.roster()).length === 2);
    expect((await cli.run(['status', scene.name])).out).toMatch(/next +ben\n/);
    const { roster } = JSON.parse((await cli.run(['status', scene.name, '--json'])).out);
    expect(roster).toMatchObject([
      { id: 'ada', leads: true },
      { id: 'ben', leads: false, present: true },
    ]);
    stop.abort();
    await campaign;
    await leadership.resign();
  });
});
