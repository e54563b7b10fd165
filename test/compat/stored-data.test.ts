/** The data that each release has stored opens whole, and the current code continues to write to it. */
import { once } from 'node:events';
import { mkdtempSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { DeleteItemCommand, TransactWriteItemsCommand } from '@aws-sdk/client-dynamodb';
import { GetCommand, PutCommand, TransactWriteCommand } from '@aws-sdk/lib-dynamodb';
import zookeeper from 'node-zookeeper-client';
import type { LeaderStatus, TenureError } from 'tenure';
import { beforeAll, beforeEach, describe, expect, inject, type TestContext, test, vi } from 'vitest';
import { Limiter } from '../../lib/base/limiter.js';
import { engineEnv } from '../../lib/local/engine/engine.js';
import { built } from '../support/built.js';
import { ignoreStalls } from '../support/ignore-stalls.js';
import { until } from '../support/until.js';
import { unexplained } from './accepted.js';
import { type Build, workingTree } from './builds.js';
import { commitOf, LAST_COMMIT, releasesFrom } from './release-table.js';
import { breakingChanges, changedValues } from './shapes.js';
import { hasSnapshot, readSnapshot, releases, snapshotPath } from './snapshots.js';
import { readContainerJob, tickContainer } from './stored/container-job.js';
import { CHECKPOINT, CRON, type Deployment, deploymentOf, KEYS, LEASE_MS, PERIOD, VALUE } from './stored/deployment.js';
import { setEndOfHold, tickFunction } from './stored/function-job.js';
import { readTree, type StoredCell, startGateway } from './stored/gateway.js';
import { type Answers, etcdPut, type HttpCellName, startHttpGateway } from './stored/http-cells.js';
import { type Grants, HTTP_LOCK, postToLock } from './stored/http-locks.js';
import { IN_PROCESS } from './stored/in-process.js';
import { readListedJob } from './stored/listed-job.js';
import {
  modelOfOutputs,
  type Outputs,
  readCronJob,
  readData,
  readDismissed,
  readJobs,
  readPause,
  runCommands,
} from './stored/read.js';
import { COLD_VALUE } from './stored/record-delta.js';
import { findCellItem, type Item, loadTable, type TableDump } from './stored/tables.js';

ignoreStalls();

const BUILD = { ...workingTree(), cli: built('bin/tenure.ts'), programs: built('test/compat/programs') };
/** Gateways and commands are real processes on the last release's data, and with `TENURE_FORM=full` on that of all. */
const buildFor = (release: string): Build =>
  release === LAST_COMMIT || process.env.TENURE_FORM === 'full' ? BUILD : { ...BUILD, inProcess: IN_PROCESS };

/** Pools and recipes were released together with cells. */
const hasPools = (release: string): boolean => hasSnapshot(release, 'cell');

const limited = () => ({ signal: AbortSignal.timeout(120_000) });

/** A holder in the dump may still be alive, for all a new process knows. */
async function afterStoredLease<T>(acquire: () => Promise<T>): Promise<T> {
  const start = performance.now();
  const acquired = await acquire();
  expect(performance.now() - start, 'the wait for the stored lease').toBeGreaterThan(LEASE_MS);
  return acquired;
}

/**
 * A process tells leases apart by their owner token, which is unique in real use. The recorded HTTP holders of all
 * releases have the same one, so two waits at once would keep restarting each other.
 */
const httpTakeovers = new Limiter(1);

/** A gateway needs seconds of CPU to start, and more than two at once would starve the engine. */
const gateways = new Limiter(2);
async function gatewayTurn({ onTestFinished }: TestContext): Promise<void> {
  await new Promise<void>((start) => gateways.enter('other', start));
  onTestFinished(() => gateways.leave('other'));
}

const stampedItem = ({ tables }: Deployment, election: string) => ({
  TableName: tables.own,
  Item: { pk: election === 'handed-over' ? 'invoice' : election, sk: '1' },
});

/** The last token of a lock. Since 0.3, the first token of a lock is the time. */
function storedToken(release: string, lock: string): number {
  const dumps: TableDump[] = readSnapshot(release, 'tables');
  const isFence = ({ pk, sk }: Item) => pk!.S!.endsWith(`.${lock}`) && sk!.S === 'fence';
  return Number(dumps.flatMap(({ items }) => items as Item[]).find(isFence)!.term!.N);
}

/** Members that died long ago are not listed. This dates their heartbeats so that they stay recent during the tests. */
function withRecentHeartbeats({ definition, items }: TableDump): TableDump {
  const renewedAt = { N: `${Date.now() + 3_600_000}` };
  const stored = items as { sk: { S: string }; holder?: unknown }[];
  const isMember = ({ sk, holder }: (typeof stored)[number]) => sk.S.startsWith('member#') && holder !== undefined;
  return { definition, items: stored.map((item) => (isMember(item) ? { ...item, renewedAt } : item)) };
}

const deployments = new Map<string, Deployment>();
beforeAll(async () => {
  for (const [name, value] of Object.entries(engineEnv(inject('engines').main.endpoint))) vi.stubEnv(name, value);
  for (const release of releases()) {
    const deployment = await deploymentOf(buildFor(release), release);
    const hasListedMembers = readSnapshot(release, 'data').members?.length > 0;
    for (const dump of readSnapshot(release, 'tables'))
      await loadTable(deployment.client, hasListedMembers ? withRecentHeartbeats(dump) : dump);
    deployments.set(release, deployment);
  }
});

// These tests run at once, and before those that write to the same items.
describe('before a takeover', () => {
  describe.concurrent.each(releases())('opening the data of release %s', (release) => {
    const data = readSnapshot(release, 'data');

    test('the library reads the same values as the release', async () => {
      const tableNames = readSnapshot(release, 'tables').map(({ definition }: TableDump) => definition.TableName);
      const read = await readData(deployments.get(release)!, tableNames);
      expect(unexplained(release, 'data', changedValues(data, read))).toEqual([]);
    });

    if (release === LAST_COMMIT) {
      test('commands have the same exit codes and JSON fields as in the release', async () => {
        const before: Outputs = readSnapshot(release, 'outputs');
        const deployment = deployments.get(release)!;
        await setEndOfHold(deployment, Date.now() + 600_000);
        const after = await runCommands(deployment, Object.keys(before));
        await setEndOfHold(deployment, readSnapshot(release, 'function-job').heldUntil);
        const changes = breakingChanges(modelOfOutputs(before), modelOfOutputs(after));
        expect(unexplained(release, 'outputs', changes)).toEqual([]);
      });
    }

    if (hasPools(release)) {
      test('the command reads an open task, a quota and limits, which the library cannot', async () => {
        const expected = {
          'task show shop/idle delayed': { json: { state: 'open', priority: 3, payload: VALUE } },
          'cell quota --cell shop': {
            json: { usedBytes: release === commitOf('0.2') ? 406_700 : 407_910, quotaBytes: 77e6 },
          },
          ...(hasSnapshot(release, 'etcd-2') && {
            'cell limits --cell etcd-2': { json: { maxTxnOps: 256, maxRequestBytes: 2_000_000 } },
          }),
        };
        expect(await runCommands(deployments.get(release)!, Object.keys(expected))).toMatchObject(expected);
      });
    }

    if (hasSnapshot(release, 'jobs')) {
      test('no periodic job runs again in its period', async () => {
        expect(changedValues(readSnapshot(release, 'jobs'), await readJobs(deployments.get(release)!))).toEqual([]);
      });
    }

    if (hasSnapshot(release, 'cron-job')) {
      test('a cron job keeps its schedule, history, pause and requested run', async () => {
        const read = await readCronJob(deployments.get(release)!);
        expect(changedValues(readSnapshot(release, 'cron-job'), read)).toEqual([]);
      });
    }

    if (hasSnapshot(release, 'listed-job')) {
      test('a job with catch-up lists the same unfinished firings', async () => {
        const read = await readListedJob(deployments.get(release)!);
        expect(changedValues(readSnapshot(release, 'listed-job'), read)).toEqual([]);
      });
    }

    if (hasSnapshot(release, 'pause')) {
      test('a paused pool is still paused', async () => {
        expect(await readPause(deployments.get(release)!)).toEqual(readSnapshot(release, 'pause'));
      });
    }

    if (hasSnapshot(release, 'dismissed')) {
      test('a dismissed task keeps its error, and is still not listed', async () => {
        const read = await readDismissed(deployments.get(release)!);
        expect(changedValues(readSnapshot(release, 'dismissed'), read)).toEqual([]);
        expect(read).toMatchObject({ task: { state: 'failed' }, listed: ['failed'] });
      });
    }
  });

  test.concurrent('a waiter that release 0.9 named keeps its place in the queue against a later one', async () => {
    // A process remembers since when it has seen a lease. Another owner token keeps that from shortening later waits.
    const current = await deploymentOf(BUILD, 'hinted');
    const dumps: TableDump[] = readSnapshot(commitOf('0.9'), 'tables');
    const { definition, items } = dumps.find((dump) => dump.definition.TableName === `${commitOf('0.9')}-leases`)!;
    const hinted = (items as Item[]).filter(({ waiter }) => waiter !== undefined);
    expect(hinted).toHaveLength(1);
    const copy = { ...hinted[0], attempt: { S: 'attempt-of-ada-2' } };
    await loadTable(current.client, { definition: { ...definition, TableName: current.tables.leases }, items: [copy] });
    const { pk, sk, waiter } = hinted[0]!;
    // This caller would replace a hint that it cannot parse.
    const rival = { key: 'dead', id: 'ben', attempt: 'attempt-of-ben-1', leaseMs: LEASE_MS };
    expect(await postToLock(current, 'acquire', rival, { 'Tenure-Waited-Ms': '5000' })).toMatchObject({ status: 409 });
    const read = { TableName: current.tables.leases, Key: { pk: pk!.S, sk: sk!.S }, ConsistentRead: true };
    expect((await current.documents.send(new GetCommand(read))).Item).toMatchObject({ waiter: waiter!.S });
  });

  test.concurrent.each(releases())('an item that release %s stamped in term 2 refuses term 1', async (release) => {
    const current = deployments.get(release)!;
    // The same election starts again from term 1 in another table.
    const election = current.election('handed-over', { tableName: current.tables.own });
    try {
      await using leadership = await election.campaign(limited());
      const { fence } = leadership;
      const written = current.documents.send(new PutCommand(fence.stamp(stampedItem(current, 'handed-over'))));
      await expect(written).rejects.toSatisfy((error) => fence.refused(error));
    } finally {
      await election.close();
    }
  });
});

// These tests wait for stored leases to expire, so all of them run at once.
describe.concurrent.each(releases())('taking over from the dead processes of release %s', (release) => {
  const data = readSnapshot(release, 'data');
  let current: Deployment;
  beforeAll(() => {
    current = deployments.get(release)!;
  });

  test.each(Object.entries<LeaderStatus>(data.elections))(
    'election %s continues with the next term',
    async (name, stored) => {
      const election = current.election(name, { id: 'cleo', succession: 'seniority' });
      const errors: TenureError[] = [];
      election.on('error', (error) => errors.push(error));
      try {
        const campaign = () => election.campaign(limited());
        const mayBeAlive = stored.holder !== undefined || name === 'revoked';
        await using leadership = await (mayBeAlive ? afterStoredLease(campaign) : campaign());
        const { term, fence } = leadership;
        expect(term).toBe(stored.term + 1);
        const hasSaved = name === 'handed-over' && releasesFrom('0.10').slice(1).map(commitOf).includes(release);
        expect(leadership.checkpoint.value).toEqual(hasSaved ? CHECKPOINT : undefined);
        const Put = { TableName: current.tables.own, Item: { pk: name, sk: 'written' } };
        await current.documents.send(new TransactWriteCommand({ TransactItems: [fence.check(), { Put }] }));
        await current.documents.send(new PutCommand(fence.stamp(stampedItem(current, name))));
        expect(errors.filter(({ code }) => code !== 'RequestFailed')).toEqual([]);
      } finally {
        await election.close();
      }
    },
  );

  if (hasPools(release)) {
    test('a barrier, an agreement and a configuration continue from their stored state', async () => {
      const { recipes, place } = current;
      const barrier = new recipes.Barrier({ ...place, name: 'phase', parties: 3 });
      await barrier.arrive('c');
      await barrier.wait(limited());
      expect(await new recipes.Agreement({ ...place, name: 'key' }).propose('another')).toEqual(VALUE);
      const limits = new recipes.Configuration({ ...place, name: 'limits' });
      expect(await limits.set(0, { term: 4 })).toMatchObject({ applied: false });
      expect(await limits.set(0, { term: 5, ifVersion: 2 })).toMatchObject({ applied: true, current: { version: 3 } });
    });

    test('locks wait for their stored holders, and tokens keep rising', async () => {
      const { recipes, leased } = current;
      const token = ({ token }: { token: number }) => token;
      const semaphore = new recipes.Semaphore({ ...leased, name: 'two', permits: 2 });
      const [free, taken, writer] = await Promise.all([
        new recipes.Mutex({ ...leased, name: 'free' }).run(token, limited()),
        afterStoredLease(() => new recipes.Mutex({ ...leased, name: 'taken' }).run(token, limited())),
        afterStoredLease(() =>
          new recipes.ReadWriteLock({ ...leased, name: 'prices' }).writeLock.run(token, limited()),
        ),
        afterStoredLease(() => semaphore.run(() => semaphore.run(() => {}, limited()), limited())),
      ]);
      expect({ free, taken }).toEqual({
        free: storedToken(release, 'free') + 1,
        taken: storedToken(release, 'taken') + 1,
      });
      expect(writer).toBeGreaterThan(storedToken(release, 'prices'));
    });
  }

  // Keyed locks were released together with dismissed tasks.
  if (hasSnapshot(release, 'dismissed')) {
    test('keyed locks wait for their stored holders', async () => {
      const { recipes, leased } = current;
      const taken = { ...leased, name: 'orders', key: KEYS.taken };
      const locks = [
        new recipes.Mutex(taken),
        new recipes.Semaphore({ ...taken, permits: 1 }),
        new recipes.ReadWriteLock(taken).writeLock,
      ];
      await Promise.all(locks.map((lock) => afterStoredLease(() => lock.run(() => {}, limited()))));
    });

    test('a keyed lock stamps the same attribute with the next token', async () => {
      const { recipes, leased, documents, tables } = current;
      const Key = { pk: 'order', sk: '1' };
      const { Item } = await documents.send(new GetCommand({ TableName: tables.own, Key, ConsistentRead: true }));
      const stamp = Object.keys(Item!).find((name) => name.startsWith('fence:'))!;
      await using lease = await new recipes.Mutex({ ...leased, name: 'orders', key: KEYS.free }).acquire(limited());
      expect(lease.fence.stamp({ TableName: tables.own, Item: Key }).Item).toEqual({
        ...Key,
        [stamp]: Item![stamp] + 1,
      });
    });
  }

  if (hasSnapshot(release, 'jobs')) {
    /** Runs a job with up to two tries, and returns the count of earlier tries that it was given. */
    async function triesBefore(name: string, at: Date): Promise<number[]> {
      await using election = current.election(name);
      election.on('error', () => {}); // the stored crash is reported
      const seen: number[] = [];
      await election.runOnce((_, { tries }) => seen.push(tries), { ...PERIOD, at, maxTries: 2, ...limited() });
      return seen;
    }

    test('periodic jobs continue with the next try or the next period', async () => {
      const tries = await Promise.all([
        triesBefore('job-done', new Date(PERIOD.at.getTime() + PERIOD.periodMs)),
        triesBefore('job-failed', PERIOD.at),
        afterStoredLease(() => triesBefore('job-crashed', PERIOD.at)),
      ]);
      expect(tries).toEqual([[0], [1], [1]]);
    });
  }

  if (hasSnapshot(release, 'cron-job')) {
    test('a paused cron job makes only its requested run, and adds that to its history', async () => {
      const { runs, requestedAt } = readSnapshot(release, 'cron-job');
      await using election = current.election('job-cron');
      const run = () => election.runOnce(() => {}, { ...CRON, ...limited() });
      expect([await run(), await run()]).toMatchObject([{ ran: true }, { ran: false, why: 'paused' }]);
      expect(await election.jobStatus()).toMatchObject({
        state: 'paused',
        requestedAt: undefined,
        runs: [{ periodAt: requestedAt, outcome: 'done' }, ...runs],
      });
    });
  }

  if (hasSnapshot(release, 'container-job')) {
    test('a job keeps its running container, starts no second one, and records its end', async () => {
      const stored = readSnapshot(release, 'container-job');
      const tick = (task: object) => tickContainer(current, built('lambda/container-job.ts'), task);
      expect(changedValues(stored, await readContainerJob(current))).toEqual([]);
      expect(await tick({ lastStatus: 'RUNNING' })).toEqual(['DescribeTasks']);

      const containers = [{ name: 'work', exitCode: 0 }];
      const ended = { lastStatus: 'STOPPED', stopCode: 'EssentialContainerExited', containers };
      expect(await tick(ended)).toEqual(['DescribeTasks']);
      const { runs, container } = await readContainerJob(current);
      expect(container).toBeUndefined();
      expect(runs).toContainEqual(expect.objectContaining({ periodAt: stored.runs[0].periodAt, outcome: 'done' }));
    });
  }

  if (hasSnapshot(release, 'function-job')) {
    test('a held job invokes its function only after the hold, and keeps its history', async () => {
      const { event, runs, heldUntil } = readSnapshot(release, 'function-job');
      const tick = (at: number) => tickFunction(current, { handlerFile: built('lambda/function-job.ts'), at });
      expect(await tick(heldUntil - 300_000)).toEqual([]);
      expect(await tick(heldUntil + 1_000)).toMatchObject([{ term: expect.toSatisfy((term) => term > event.term) }]);
      const status = await current.election('job-function').jobStatus();
      expect(status!.runs).toMatchObject([{ outcome: 'done' }, ...runs]);
    });
  }

  if (hasSnapshot(release, 'http-locks')) {
    const { resigned, alive, dead }: Grants = readSnapshot(release, 'http-locks');
    const acquireAsRival = (key: string) =>
      postToLock(current, 'acquire', { key, id: 'ben', attempt: 'attempt-of-ben-1', leaseMs: LEASE_MS });

    test('a lock that was released over HTTP is free, and has the next token', async () => {
      expect(await acquireAsRival('resigned')).toMatchObject({ status: 200, term: resigned.term + 1 });
    });

    test('a client keeps, renews and releases the lock that it took over HTTP', async () => {
      const held = { key: 'alive', term: alive.term };
      expect(await acquireAsRival('alive')).toMatchObject({ status: 409 });
      expect(await postToLock(current, 'heartbeat', { ...held, beat: 2 })).toMatchObject({ status: 200 });
      expect(await postToLock(current, 'resign', { ...held, beat: 3 })).toMatchObject({ status: 200 });
    });

    test("a mutex waits for a client that took it over HTTP, and then refuses that client's fence", async () => {
      const write = () => current.client.send(new TransactWriteItemsCommand({ TransactItems: [dead.fence] }));
      const mutex = new current.recipes.Mutex({ ...current.leased, name: HTTP_LOCK, key: 'dead' });
      await write();
      await httpTakeovers.run(() => afterStoredLease(() => mutex.run(() => {}, limited())));
      await expect(write()).rejects.toMatchObject({ CancellationReasons: [{ Code: 'ConditionalCheckFailed' }] });
    });
  }

  if (hasPools(release)) {
    test('a new member takes over the lanes, the open tasks and the change log', async () => {
      await current.pools.createWorkTable({ client: current.client, tableName: current.tables.tasks });
      const cluster = current.cluster();
      const [sums, shards] = [current.pool(cluster, 'sums'), current.pool(cluster, 'shards')];
      const paused = current.pool(cluster, 'paused');
      const started: string[] = [];
      const lanes = new Set<number>();
      try {
        const member = await cluster.join({ id: 'web-9', ...limited() });
        sums.work(member, ({ key, payload }) => started.push(key) && { echo: payload });
        shards.own(member, ({ number, signal }) => lanes.add(number) && once(signal, 'abort'));
        await sums.submit(4, { key: 'ordered-4', group: 'account', ordered: true });
        expect(await sums.result('running', limited())).toMatchObject({ state: 'done', value: { echo: VALUE } });
        await sums.result('ordered-4', limited());
        expect([...new Set(started)].filter((key) => key !== 'running')).toEqual([
          'ordered-2',
          'ordered-3',
          'ordered-4',
        ]);
        await until('both lanes', () => lanes.size === 2);

        if (hasSnapshot(release, 'pause')) {
          await paused.resume();
          paused.work(member, ({ payload }) => payload);
          expect(await paused.result('held-back', limited())).toMatchObject({ state: 'done', value: VALUE });
        }

        const changes = [];
        for await (const change of cluster.watch({ from: 0, ...limited() })) {
          if (change.member.id === 'web-9') break;
          changes.push(change);
        }
        expect(changedValues(data.changes, changes.slice(0, data.changes.length))).toEqual([]);
      } finally {
        await Promise.all([sums.close(), shards.close(), paused.close()]);
        await cluster.close();
      }
    });
  }

  if (!hasSnapshot(release, 'cell')) return;

  describe('on a gateway', () => {
    // The queue grows with each release, so the wait has no time limit. Each test that is ahead has its own.
    beforeEach(gatewayTurn, 0);

    test('a cell in a table keeps its session, nodes and counters', async () => {
      await continueCell(current.build, readSnapshot(release, 'cell'), [
        '--cell',
        'shop',
        '--table',
        current.tables.cells,
      ]);
    });

    test('a cell in a file keeps its session, nodes and counters', async () => {
      const folder = mkdtempSync(join(tmpdir(), 'file-'));
      for (const name of readdirSync(snapshotPath(release, 'file'))) {
        writeFileSync(
          join(folder, name.replace(/\.gz$/, '')),
          gunzipSync(readFileSync(snapshotPath(release, `file/${name}`))),
        );
      }
      const flags = ['--file', join(folder, 'cell.db')];
      const continued = await continueCell(current.build, readSnapshot(release, 'file'), flags);
      await continueCell(current.build, continued, flags); // the new writes are in the file too
    });

    /** Starts a gateway on the stored cell, and compares its answers with those of the release. */
    async function openHttpCell(name: HttpCellName, context: TestContext) {
      const gateway = await startHttpGateway(current.build, name, current.tables.cells);
      context.onTestFinished(async () => void (await gateway.stop('SIGTERM')));
      const stored: Answers = readSnapshot(release, name);
      expect(changedValues(stored, await gateway.read())).toEqual([]);
      return { call: gateway.call, stored };
    }

    if (hasSnapshot(release, 'etcd')) {
      test('an etcd cell keeps its keys, history and leases, and continues with the next revision', async (context) => {
        const { call, stored } = await openHttpCell('etcd', context);
        const { header } = await etcdPut(call, '/next', '');
        expect(Number(header.revision)).toBe(Number(stored.revision) + 1);
      });

      test('a registry keeps its values, sessions, services and instances, and its locks stay held', async (context) => {
        const { call } = await openHttpCell('registry', context);
        const { ID } = await call('PUT', '/v1/session/create', { NodeChecks: [] });
        const acquire = (key: string) => call('PUT', `/v1/kv/app/${key}?acquire=${ID}`, '');
        expect([await acquire('before/lock'), await acquire('after/lock'), await acquire('free')]).toEqual([
          false,
          false,
          true,
        ]);
      });
    }

    if (hasSnapshot(release, 'etcd-2')) {
      test('an etcd cell keeps its users and roles, and still requires a login', async (context) => {
        const { call } = await openHttpCell('etcd-2', context);
        await expect(etcdPut(call, '/next', '')).rejects.toThrow('user name is empty');
      });

      test('a registry keeps its gRPC checks', async (context) => {
        const { stored } = await openHttpCell('registry-2', context);
        expect(stored.checks).toMatchObject([{ Type: 'grpc' }, { Type: 'grpc' }]);
      });
    }

    if (hasSnapshot(release, 'delta')) {
      test('a cell whose snapshot is a delta keeps the rows that only its sources have', async (context) => {
        const { call } = await openHttpCell('delta', context);
        expect(await call('PUT', '/v1/kv/app/next', '')).toBe(true);
      });
    }

    if (hasSnapshot(release, 'fallback')) {
      test('a cell that has lost a chunk of its snapshot keeps the rows that only its fallback has', async (context) => {
        const { client, tables } = current;
        const pointer = await findCellItem(client, tables.cells, 'fallback', 'snapshot');
        const [source] = JSON.parse(pointer!.sources!.S!);
        const Key = { pk: { S: `snap#fallback#${source.id}#0` }, sk: { S: 'chunk' } };
        const lost = await client.send(
          new DeleteItemCommand({ TableName: tables.cells, Key, ReturnValues: 'ALL_OLD' }),
        );
        expect(lost.Attributes).toBeDefined();

        // The log has wrapped since the fallback, so the latest writes are lost.
        const line = 'cell restore --cell fallback --accept-loss';
        expect((await runCommands(current, [line]))[line]).toMatchObject({ exitCode: 0 });
        const gateway = await startHttpGateway(current.build, 'fallback', tables.cells);
        context.onTestFinished(async () => void (await gateway.stop('SIGTERM')));
        expect(await gateway.call('GET', '/v1/kv/app/cold')).toMatchObject([{ Value: btoa(COLD_VALUE) }]);
      });
    }

    if (hasSnapshot(release, 'rescued')) {
      test('`cell repair` continues a cell from the state that its gateway saved in a new table', async (context) => {
        // A state of release 0.5 cannot prove that it lacks no write, so its repair is a restore, which needs consent.
        const isRestore = release === commitOf('0.5');
        const line = `cell repair --cell rescued${isRestore ? ' --accept-loss' : ''}`;
        const outputs = await runCommands(current, [line]);
        expect(outputs[line]).toMatchObject({ exitCode: 0, json: { continued: { absent: 0 } } });
        const gateway = await startHttpGateway(current.build, 'rescued', current.tables.cells);
        context.onTestFinished(async () => void (await gateway.stop('SIGTERM')));
        type Keys = { kvs: { lease?: string }[]; header: { revision: string } };
        const stored: { keys: Keys; revision: number } = readSnapshot(release, 'rescued');
        const { kvs, header }: Keys = await gateway.call('POST', '/v3/kv/range', { key: 'AA==', range_end: 'AA==' });
        expect(kvs).toEqual(stored.keys.kvs.filter(({ lease }) => !isRestore || lease === undefined));
        expect(Number(header.revision) - stored.revision).toEqual(isRestore ? expect.toSatisfy((n) => n > 1e9) : 1e6);
      });
    }
  });
});

/** Resumes the stored session, compares the whole tree, and adds a node. */
async function continueCell(build: Build, { session, tree }: StoredCell, flags: string[]): Promise<StoredCell> {
  const gateway = await startGateway(build, flags, session);
  try {
    expect(await readTree(gateway)).toEqual(tree);
    const mode = zookeeper.CreateMode.PERSISTENT_SEQUENTIAL;
    const [path] = await gateway.call<[string]>('create', '/app/before/item-', Buffer.from('new'), mode);
    const continued = await readTree(gateway);
    // The release had also created, and deleted, the number after the first.
    const first = Object.keys(tree).find((one) => one.startsWith('/app/before/item-'))!;
    expect(Number(path.slice(-10))).toBeGreaterThan(Number(first.slice(-10)) + 1);
    const zxid = (node: (typeof tree)[string]) => BigInt(`0x${node.stat.mzxid}`);
    for (const node of Object.values(tree)) expect(zxid(continued[path]!)).toBeGreaterThan(zxid(node));
    return { session, tree: continued };
  } finally {
    await gateway.stop('SIGTERM');
  }
}
