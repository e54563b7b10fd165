/** Real etcd servers start on a cell's snapshot, by the runbook's commands, and must answer as the cell did. */
import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { join } from 'node:path';
import { describe, expect, onTestFinished } from 'vitest';
import { restore } from '../../../../lib/cells/etcd/maintenance.js';
import { etcdProtocol } from '../../../../lib/cells/etcd/protocol.js';
import { startGateway } from '../../../../lib/cells/gateway/gateway.js';
import { type Cli, test } from '../../../integration/cli/cli.js';
import { serveEtcd } from '../../../support/cells/etcd/cell.js';
import { base64, type Json } from '../../../support/cells/etcd/client.js';
import { JsonApi } from '../../../support/cells/etcd/json-api.js';
import { ensureConda, missingConda } from '../../../support/conda.js';
import { Etcdctl, PATIENT_ETCDCTL } from '../../../support/etcdctl.js';
import { missingGo } from '../../../support/go.js';
import { commandsOf, runCommands } from '../../../support/runbook.js';
import { freshTable } from '../../../support/table.js';
import { until } from '../../../support/until.js';
import { freePorts, HOST } from '../../clients/supervised.js';
import { ensureGoProgram } from './install.js';
import { startEtcd } from './server.js';

type Programs = Record<'etcd' | 'etcdctl' | 'etcdutl', string>;

const OLDEST = '3.4.16';
const ALL = { key: 'AA==', range_end: 'AA==' };
const [EXPORT_AND_RESTORE, SAVE] = commandsOf('leave-to-etcd') as [string, string];
const RESTORE = EXPORT_AND_RESTORE.slice(EXPORT_AND_RESTORE.indexOf('etcdutl'));

const RELEASES: Record<string, () => Promise<Programs>> = {
  'the pinned etcd': async () => ({
    etcd: await ensureGoProgram('etcd'),
    etcdctl: await ensureGoProgram('etcdctl'),
    etcdutl: await ensureGoProgram('etcdutl'),
  }),
  async [`etcd ${OLDEST}`]() {
    const folder = await ensureConda(`etcd-${OLDEST}`, [`etcd=${OLDEST}`]);
    return { etcd: join(folder, 'etcd'), etcdctl: join(folder, 'etcdctl'), etcdutl: join(folder, 'etcdctl') };
  },
};

async function restoreAndStart(
  cli: Cli,
  programs: Programs,
  commands: string,
  TENURE_TABLE?: string,
  flags: (url: string) => string[] = () => [],
): Promise<JsonApi> {
  const peer = `http://${HOST}:${(await freePorts(1))[0]}`;
  const env = { DATA_DIR: cli.file('data'), MEMBER: 'default', PEER_URL: peer, INITIAL_CLUSTER: `default=${peer}` };
  await runCommands(cli, commands, { ...env, TENURE_TABLE }, programs);
  const { url, stop } = await startEtcd(
    (url) => [`--data-dir=${env.DATA_DIR}`, `--listen-peer-urls=${peer}`, ...flags(url)],
    programs.etcd,
  );
  onTestFinished(stop);
  return new JsonApi(url);
}

/** `snapshot status` checks the structure of the whole database. */
async function saveAndStart(cli: Cli, programs: Programs, cell: JsonApi): Promise<JsonApi> {
  const commands = `${SAVE}etcdutl snapshot status backup.db; mv backup.db shop.db`;
  await runCommands(cli, commands, { ...PATIENT_ETCDCTL, GATEWAY: cell.url }, programs);
  return restoreAndStart(cli, programs, RESTORE);
}

const revisionOf = async (api: JsonApi) => Number((await api.post('kv/range', { key: 'AA==' })).header.revision);

/** The keys at a revision, or the error. It reads pages, because etcd 3.4 limits a JSON response to 4 MiB. */
async function keysAt(api: JsonApi, revision: number): Promise<Json[] | string> {
  const all: Json[] = [];
  for (let key = ALL.key; ;) {
    const page = await api.post('kv/range', { ...ALL, key, revision, limit: 5_000 }).catch((error: Error) => error);
    if (page instanceof Error) return JSON.parse(page.message).message;
    all.push(...(page.kvs ?? []));
    if (!page.more) return all;
    key = base64(`${atob(all.at(-1)!.key)}\0`);
  }
}

async function leasesOf(api: JsonApi): Promise<Json> {
  const { leases = [] } = await api.post('lease/leases');
  const all: Json = {};
  for (const { ID } of leases) {
    const { grantedTTL, keys = [] } = await api.post('lease/timetolive', { ID, keys: true });
    all[ID] = [grantedTTL, keys.sort()];
  }
  return all;
}

async function eventsOf(api: JsonApi, from: number, to: number): Promise<Json[]> {
  const { responses, close } = await api.watch(from);
  const events = () => responses.flatMap((response) => (response.events ?? []) as Json[]);
  await until('the history', () => Number(events().at(-1)?.kv.mod_revision) >= to).finally(close);
  return events().filter(({ kv }) => Number(kv.mod_revision) <= to);
}

/** Puts, overwrites and deletes, also several in one revision, with and without leases. */
async function write(cell: JsonApi, rounds: number): Promise<void> {
  const leases = [undefined, await cell.grant(600), await cell.grant(900)];
  for (let n = 0; n < rounds; n += 1) {
    await cell.put(`k/${n % 7}`, n % 5 === 0 ? '' : `${n}`, leases[n % 3]);
    const success = ['z', 'a'].map((key) => ({ request_put: { key: base64(`t/${key}`), value: base64(`${n}`) } }));
    if (n % 4 === 0) await cell.post('kv/txn', { success });
    if (n % 6 === 0) await cell.post('kv/deleterange', { key: base64('k/2'), range_end: base64('k/5') });
  }
  await cell.put(Buffer.from([0, 255, 128]), randomBytes(5_000));
  await cell.post('lease/revoke', { ID: leases[2] });
}

describe.skipIf(missingGo() ?? missingConda(`etcd-${OLDEST}`)).for(Object.keys(RELEASES))('%s', (release) => {
  const options = { timeout: 900_000 };

  test('starts on an empty cell', options, async ({ cli }) => {
    const real = await saveAndStart(cli, await RELEASES[release]!(), await serveEtcd('shop'));
    expect([await real.all(), await real.put('first')]).toEqual([[], 2]);
  });

  test('has the users and roles, and lets only a certificate in until it has passwords', options, async ({ cli }) => {
    const programs = await RELEASES[release]!();
    const open = await serveEtcd('shop');
    await open.put('app/a');
    await open.secure();
    const cell = await open.as('root');
    const [key, cert] = [cli.file('root.key'), cli.file('root.pem')];
    const made = ['-newkey', 'rsa:2048', '-nodes', '-subj', '/CN=root', '-addext', `subjectAltName=IP:${HOST}`];
    execFileSync('openssl', ['req', '-x509', ...made, '-keyout', key, '-out', cert], { stdio: 'ignore' });
    await new Etcdctl(
      [open.url],
      ['--user=root:secret', 'snapshot', 'save', cli.file('shop.db')],
      programs.etcdctl,
    ).result();
    const secure = `https://${HOST}:${(await freePorts(1))[0]}`;
    const real = await restoreAndStart(cli, programs, RESTORE, undefined, (url) => [
      `--listen-client-urls=${url},${secure}`,
      ...[`--cert-file=${cert}`, `--key-file=${key}`, `--trusted-ca-file=${cert}`, '--client-cert-auth'],
    ]);
    await expect(real.all()).rejects.toThrow('user name is empty');
    for (const password of ['secret', ''])
      await expect(real.as('root', password)).rejects.toThrow('authentication failed');
    for (const name of ['root', 'ada']) {
      const args = [
        `--cacert=${cert}`,
        `--cert=${cert}`,
        `--key=${key}`,
        'user',
        'passwd',
        name,
        '--interactive=false',
      ];
      await new Etcdctl([secure], args, programs.etcdctl).result('secret\n');
    }
    const [root, ada] = [await real.as('root'), await real.as('ada')];
    expect([await root.usersAndRoles(), await root.all()]).toEqual([await cell.usersAndRoles(), await cell.all()]);
    await ada.put('app/b');
    await expect(ada.put('other')).rejects.toThrow('permission denied');
  });

  test.for(['compacted', 'whole', 'restored'])('has every revision of a %s history', options, async (kind, { cli }) => {
    const programs = await RELEASES[release]!();
    const { tableName, client } = await freshTable();
    const table = { tableName, client };
    const serve = async () => {
      const gateway = await startGateway(etcdProtocol, { name: 'shop', table, leaseMs: 20_000, etcd: { port: 0 } });
      onTestFinished(() => gateway.close());
      return { gateway, cell: new JsonApi(`http://${gateway.address}`) };
    };
    let { gateway, cell } = await serve();
    await write(cell, 20);
    // The last change is a deletion, so a tombstone is at the compacted revision.
    const middle = await revisionOf(cell);
    if (kind === 'compacted') await cell.post('kv/compaction', { revision: middle });
    await write(cell, 15);
    if (kind === 'restored') {
      await gateway.close();
      await restore({ name: 'shop', ...table, report: (error) => expect.unreachable(error.message) }, 1_000_000_000);
      ({ gateway, cell } = await serve());
    }
    const answers = async (api: JsonApi) => {
      const revision = await revisionOf(api);
      const keys = [];
      for (let at = Math.max(1, revision - 80); at <= revision + 1; at += 1) keys.push(await keysAt(api, at));
      const events = kind === 'restored' ? [] : await eventsOf(api, kind === 'whole' ? 1 : middle, revision);
      return { revision, keys, events, leases: await leasesOf(api) };
    };
    const expected = await answers(cell);
    const before = (await cell.all()).find(({ key }) => key === base64('t/a'))!;
    await gateway.close();
    const real = await restoreAndStart(cli, programs, EXPORT_AND_RESTORE, tableName);
    expect(await answers(real)).toEqual(expected);
    expect(await real.put('t/a')).toBe(expected.revision + 1);
    const after = { create_revision: before.create_revision, version: String(Number(before.version) + 1) };
    expect((await real.all()).find(({ key }) => key === before.key)).toMatchObject(after);
  });

  test('has one moment of a large, busy cell, and can then delete all of it', options, async ({ cli }) => {
    const programs = await RELEASES[release]!();
    const cell = await serveEtcd('shop');
    for (let n = 0; n < 400; n += 1) {
      const put = (_: unknown, at: number) => ({
        request_put: { key: base64(`many/${at}/${n}`), value: randomBytes(at * 3).toString('base64') },
      });
      await cell.post('kv/txn', { success: Array.from({ length: 100 }, put) });
    }
    for (const bytes of [4_000, 4_096, 70_000, 1_400_000]) await cell.put(`large/${bytes}`, randomBytes(bytes));
    for (let n = 0; n < 300; n += 1) await cell.put(`leased/${n}`, 'v', await cell.grant(600 + n));
    const first = await revisionOf(cell);
    await cell.post('kv/compaction', { revision: 200 });
    let isBusy = true;
    const writing = (async () => {
      for (let n = 0; isBusy; n += 1) await cell.put(`many/${n % 100}/0`, `${n}`);
    })();
    const real = await saveAndStart(cli, programs, cell).finally(() => {
      isBusy = false;
      return writing;
    });
    const revision = await revisionOf(real);
    expect([revision > first, revision < (await revisionOf(cell))]).toEqual([true, true]);
    expect(await keysAt(real, revision)).toHaveLength(40_304);
    for (const at of [199, 200, revision]) expect(await keysAt(real, at)).toEqual(await keysAt(cell, at));
    expect(await leasesOf(real)).toEqual(await leasesOf(cell));

    // This rebalances every page that the gateway wrote.
    for (const ID of Object.keys(await leasesOf(real))) await real.post('lease/revoke', { ID });
    await real.post('kv/deleterange', ALL);
    await real.post('kv/compaction', { revision: await real.put('last'), physical: true });
    await real.post('maintenance/defragment');
    expect(await real.all()).toHaveLength(1);
  });
});
