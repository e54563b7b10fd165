/** Checks of a gateway's state in a worker thread, with a ring so small that writes wait for them. */
import { Worker } from 'node:worker_threads';
import { expect, vi } from 'vitest';
import type { TenureError } from '../../../../lib/base/errors.js';
import { Latch } from '../../../../lib/base/latch.js';
import { programBeside } from '../../../../lib/base/thread.js';
import { openCell } from '../../../../lib/cells/cell/options.js';
import { DynamoSnapshots } from '../../../../lib/cells/cell/snapshot/dynamodb.js';
import { inThread } from '../../../../lib/cells/cell/snapshot/thread.js';
import { headOf } from '../../../../lib/cells/cell/storage/dynamodb.js';
import { Stopped, UNPACED } from '../../../../lib/cells/cell/writing/pace.js';
import { explainError } from '../../../../lib/cli/output/explain-error.js';
import { runnable } from '../../../../lib/local/process/runnable.js';
import { ignoreStalls } from '../../../support/ignore-stalls.js';
import { latch, type Scene, test } from '../../../support/scene.js';
import { ledger } from '../../../support/simulation/cells/cell/ledger.js';

ignoreStalls();

const SOURCES = programBeside(import.meta.url, 'snapshot-program');
const PROGRAM = runnable(SOURCES);
const HEAD = { machine: ledger.name, incarnation: 'first', ring: 16 };
const listener = { events: () => {}, sessionLost: () => {}, hangUp: () => {} };

/** @param beforePut called before each `PutItem` of a snapshot */
async function cellOf(scene: Scene, snapshotProgram: string, beforePut: () => unknown = () => {}) {
  const client = scene.client(undefined, 60_000);
  client.middlewareStack.add((next, { commandName }) => async (request) => {
    if (commandName === 'PutItemCommand' && request.input.Item.sk.S !== 'identity') await beforePut();
    return next(request);
  });
  const place = { client, tableName: scene.table.tableName, name: scene.name };
  await headOf(place, HEAD);
  const reported: TenureError[] = [];
  const report = (error: TenureError) => reported.push(error);
  const loadsHere = vi.fn(ledger.create);
  const open = async () => {
    const use = { machine: { ...ledger, create: loadsHere }, listener, report, snapshotProgram };
    // The clock runs while a worker starts. A full ring holds heartbeats back, and each lease brings a look at the snapshots.
    const { cell, close } = await openCell({ ...place, leaseMs: 60_000 }, use);
    scene.afterwards(close);
    return cell;
  };
  const cell = await open();
  /** Writes this many lines, and expects a gateway that starts afterwards to have them. */
  const keeps = async (count: number) => {
    const lines = Array.from({ length: count }, (_, n) => `line ${n}`);
    for (const line of lines) await new Promise((resolve) => cell.write(0, { do: 'write', page: 'a', line }, resolve));
    expect((await open()).state.pages.get('a')).toEqual(lines);
  };
  const check = (stop: Latch, hash = 'of a wrong state', end = 1) =>
    inThread(snapshotProgram, place, () => HEAD, report)({ end, hash }, UNPACED, stop, () => expect.unreachable());
  const ids = ['another', 'its copy'];
  return { keeps, check, reported, loadsHere, snapshots: new DynamoSnapshots(place, HEAD.ring, () => ids.shift()!) };
}

test('the ring wraps, and the serving thread builds no second state', async ({ scene }) => {
  const { keeps, loadsHere, reported, snapshots } = await cellOf(scene, PROGRAM);
  await keeps(3 * HEAD.ring + 4); // the third snapshot sweeps the first
  expect(loadsHere, 'once for each gateway').toHaveBeenCalledTimes(2);
  expect([reported, (await snapshots.pointer())!.checkedSlot! > 0]).toEqual([[], true]);
});

test('the worker saves its own state if that differs, and nothing if the log does not lead there', async ({
  scene,
}) => {
  const { check, snapshots } = await cellOf(scene, PROGRAM);
  expect(await check(new Latch(), 'any', 1_000)).toBe('unreachable');
  expect(await snapshots.pointer()).toBeUndefined();
  expect(await check(new Latch())).toBe('different');
  expect(await snapshots.pointer()).toMatchObject({ slot: 1 });
});

test('the worker waits for the serving thread after each part', async ({ scene }) => {
  const emit = vi.spyOn(Worker.prototype, 'emit');
  scene.afterwards(() => emit.mockRestore());
  await (await cellOf(scene, PROGRAM)).check(new Latch());
  const messages = emit.mock.calls.flatMap(([event, message]) => (event === 'message' ? [message.is] : []));
  expect(messages.join(' ')).toMatch(/slice slice (slice )*piece/);
});

test('failing snapshot writes are reported as errors of the table, and only they are repeated', async ({ scene }) => {
  const denied = Object.assign(new Error('not authorized'), { name: 'AccessDeniedException' });
  const beforePut = vi.fn().mockResolvedValueOnce(undefined); // the attempt's item
  for (let tries = 0; tries < 3; tries += 1) beforePut.mockRejectedValueOnce(denied);
  const { keeps, reported, loadsHere } = await cellOf(scene, PROGRAM, beforePut);
  await keeps(HEAD.ring);
  expect(reported.filter(({ message }) => message.includes('not authorized'))).toMatchObject(
    Array(3).fill({ code: 'AccessDenied', cause: denied }),
  );
  expect(reported.join()).not.toContain('snapshot thread');
  expect([beforePut.mock.calls.length, loadsHere.mock.calls.length]).toEqual([2 * 3 + 3, 2]); // the first has a copy
});

test('a worker that cannot start is reported, and blocks no write', async ({ scene }) => {
  const { keeps, reported } = await cellOf(scene, '/no/such/program.js');
  await keeps(HEAD.ring);
  const logged = reported.map((error) => explainError(error, { tableName: 'cells', place: 'here' }).message);
  expect(logged.filter((line) => line.includes('program') && line.includes('DynamoDB'))).toEqual([]);
  expect(logged.join()).toMatch(/snapshot thread of cell .* failed.*no\/such\/program/);
});

test("another gateway's newer snapshot is kept", async ({ scene }) => {
  const beforePut = vi.fn();
  const { check, snapshots } = await cellOf(scene, SOURCES, beforePut);
  async function* parts() {
    yield 'newer';
  }
  beforePut.mockImplementationOnce(() => snapshots.save({ slot: 99, logBytes: 1 }, parts()));
  await check(new Latch());
  expect(await snapshots.pointer()).toMatchObject({ slot: 99, id: 'another' });
});

test('a closing gateway does not wait for its snapshot', async ({ scene }) => {
  const stop = new Latch();
  const { check, reported, snapshots } = await cellOf(scene, PROGRAM, () => {
    stop.set();
    return latch().release;
  });
  await expect(check(stop)).rejects.toThrow(Stopped);
  expect(await snapshots.pointer()).toBeUndefined();
  expect(reported.join()).not.toContain('snapshot thread');
});
