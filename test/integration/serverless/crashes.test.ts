/**
 * The log and the lease of a function that crashes with `guardian: 'exit'`. Each is a real process in a PID namespace, as
 * in Lambda. Its lease is one minute, so none ends by expiring.
 */
import { spawn } from 'node:child_process';
import { text } from 'node:stream/consumers';
import { describe, expect } from 'vitest';
import { engineEnv } from '../../../lib/local/engine/engine.js';
import { bundled } from '../../support/bundled.js';
import type { Crash } from '../../support/crashing-program.js';
import { BELOW_SHELL, WITH_NAMESPACES } from '../../support/namespaces.js';
import { type Scene, test } from '../../support/scene.js';

const PROGRAM = await bundled('crashing-program');

async function crash(scene: Scene, how: Crash, { guardian = 'exit', endpoint = scene.table.endpoint } = {}) {
  const child = spawn('unshare', [...BELOW_SHELL, process.execPath, PROGRAM, how], {
    env: {
      ...process.env,
      ...engineEnv(endpoint),
      AWS_LAMBDA_FUNCTION_NAME: 'own',
      TENURE_ELECTION: scene.name,
      TENURE_TABLE: scene.table.tableName,
      TENURE_LEASE_MS: '60000',
      TENURE_GUARDIAN: guardian,
    },
    stdio: ['ignore', 'pipe', 'pipe'],
  });
  scene.afterwards(() => child.kill('SIGKILL'));
  const output = (await Promise.all([text(child.stdout), text(child.stderr)])).join('\n');
  const lines = (output.match(/^\{.*"level".*\}$/gm) ?? []).map((line) => JSON.parse(line));
  return {
    output,
    errors: lines.filter(({ level }) => level === 'ERROR'),
    ofGuardian: lines.filter(({ service }) => service === 'guardian').map(({ message }) => message),
    record: await scene.item(),
  };
}

describe.concurrent('a function that crashes', WITH_NAMESPACES, () => {
  test.for<[Crash, number]>([
    ['exception', 1],
    ['rejection', 1],
    ['exit', 0],
    ['after a child has ended', 1],
    ['with an earlier listener', 1],
    ['with a full pipe', 1],
  ])('releases its lease, and logs the cause: %s', async ([how, errorLines], { scene }) => {
    const { record, errors, ofGuardian, output } = await crash(scene, how);
    expect(record).toMatchObject({ reason: { S: 'crashed' }, dead: { BOOL: true } });
    expect(record?.holder).toBeUndefined();
    expect(ofGuardian).toHaveLength(1);
    const line = {
      message: 'Uncaught exception: the cause',
      error: { stack: expect.stringMatching(/^Error: the cause\n +at /) },
    };
    expect(errors).toMatchObject(Array(errorLines).fill(line));
    expect(output).not.toContain('a secret');
  });

  test.for<[Crash, string]>([
    ['with a child', 'a child process'],
    ['with a daemon', 'a child process'],
    ['with a later listener', 'a later listener'],
    ['at once', 'less than 10 s'],
  ])('lets its lease expire, and logs why: %s', async ([how, why], { scene }) => {
    const { record, ofGuardian } = await crash(scene, how);
    expect(record?.holder).toBeDefined();
    expect(ofGuardian).toEqual([expect.stringContaining(why)]);
  });

  test('logs its release although the reply is lost', async ({ scene }) => {
    const proxy = await scene.proxy();
    const lost = proxy.next(({ body }) => JSON.stringify(body).includes('"BOOL":true'), {
      kind: 'lose-reply',
      by: 'reset',
    });
    const { record, ofGuardian } = await crash(scene, 'exit', proxy);
    await lost.happened;
    expect(record).toMatchObject({ reason: { S: 'crashed' } });
    expect(ofGuardian).toEqual([expect.stringContaining('has released the lease')]);
  });

  test('with a patched `process.emit` lets its lease expire, and has said so while it led', async ({ scene }) => {
    const { record, ofGuardian } = await crash(scene, 'with a patched emit');
    expect(record?.holder).toBeDefined();
    expect(ofGuardian).toEqual([
      expect.stringMatching(/^If this process crashed now.*`process.emit` is patched/),
      expect.stringMatching(/^The process is exiting.*`process.emit` is patched/),
    ]);
  });

  test('has not crashed if it handles an exception, or only emits `exit`', async ({ scene }) => {
    const { record, errors, ofGuardian } = await crash(scene, 'only emits exit, after an exception that it handles');
    expect(record?.holder).toBeDefined();
    expect(errors).toEqual([]);
    expect(ofGuardian).toEqual([expect.stringContaining('the process may go on')]);
  });

  test('keeps its lease without the option', async ({ scene }) => {
    const { record, errors, ofGuardian } = await crash(scene, 'exception', { guardian: 'true' });
    expect(record?.holder).toBeDefined();
    expect([errors.length, ofGuardian]).toEqual([1, []]);
  });
});
