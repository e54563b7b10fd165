/** The search example with real servers that are killed, paused and stopped. */
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, expect, onTestFinished, test } from 'vitest';
import { Election } from '../../../lib/index.js';
import { freePort } from '../../../lib/local/engine/server.js';
import { Cluster } from '../../../lib/tasks/cluster/index.js';
import { freshTable } from '../../support/table.js';
import { until } from '../../support/until.js';
import { endPrograms, Program } from './program.js';

afterEach(endPrograms);

test('every answer is complete while the coordinator is killed, a worker is paused, and another is stopped', async () => {
  const { tableName, client, endpoint } = await freshTable();
  const folder = await mkdtemp(join(tmpdir(), 'tenure-search-'));
  onTestFinished(() => rm(folder, { recursive: true }));
  const names = Array.from({ length: 40 }, (_, n) => `${n}.txt`);
  await Promise.all(names.map((name, n) => writeFile(join(folder, name), n % 2 === 0 ? 'a & b' : 'a')));
  const expected = names.filter((_, n) => n % 2 === 0).sort();

  const servers = new Map();
  for (let n = 0; n < 4; n += 1) {
    const port = await freePort('127.0.0.1');
    const env = { TENURE_TABLE: tableName, FOLDER: folder, PORT: `${port}`, ADDRESS: `http://127.0.0.1:${port}` };
    servers.set(env.ADDRESS, new Program('search/server.ts', endpoint, env));
  }
  await using election = new Election({ name: 'coordinator', tableName, client });
  await using cluster = new Cluster({ name: 'search', tableName, client });
  const coordinator = async () => (await election.leader()).value?.address;
  /** Asks until this many members have shared the search. A request may fail, but no answer may be wrong. */
  const untilSharedBy = (count, parts = count) =>
    until(`a search by ${count} members`, async () => {
      const url = `${[...servers.keys()][0]}/search?word=${encodeURIComponent('& b')}`;
      const response = await fetch(url, { method: 'POST' }).catch(() => undefined);
      if (!response?.ok) return undefined;
      const { files, members } = await response.json();
      if (`${files}` !== `${expected}`) return { files };
      return members.length === parts && new Set(members).size === count ? { files } : undefined;
    }).then(({ files }) => expect(files).toEqual(expected));
  const take = (address) => {
    const program = servers.get(address);
    servers.delete(address);
    return program;
  };
  const takeWorker = async () => {
    const leader = await coordinator();
    return take([...servers.keys()].find((address) => address !== leader));
  };

  await untilSharedBy(4);
  const changes = cluster.watch();
  await changes.next();
  take(await coordinator()).child.kill('SIGKILL');
  await untilSharedBy(3);
  for await (const { what, crashed } of changes) {
    if (what !== 'left') continue;
    expect(crashed).toBe(true); // and so not after its lease
    break;
  }

  const stopped = await takeWorker();
  stopped.child.kill('SIGTERM');
  expect(await stopped.closed, stopped.output).toEqual({ code: 0, signal: null });
  await untilSharedBy(2);

  (await takeWorker()).child.kill('SIGSTOP');
  await untilSharedBy(1, 2); // it is still a member, and the coordinator scans its part
});
