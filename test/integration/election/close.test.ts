/** A closed election leaves no open handle. */
import { spawn } from 'node:child_process';
import { expect } from 'vitest';
import { engineEnv } from '../../../lib/local/engine/engine.js';
import { built } from '../../support/built.js';
import { test } from '../../support/scene.js';

// Caught: a client that is never destroyed, a timer or a listener that is left: the process would not end by itself.
test('elections share a client of their own, and after the last close the process ends by itself', async ({
  scene,
}) => {
  const program = built('test/support/shared-client.ts');
  const child = spawn(process.execPath, [program, scene.table.tableName, scene.name], {
    env: { ...process.env, ...engineEnv(scene.table.endpoint) },
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  scene.afterwards(() => child.kill('SIGKILL'));
  let said = '';
  child.stdout.setEncoding('utf8').on('data', (text) => {
    said += text;
  });
  const [code, signal] = await new Promise<[number | null, string | null]>((resolve) => {
    child.once('exit', (...how) => resolve(how));
  });
  expect({ code, signal, said: said.trim().split('\n') }).toEqual({
    code: 0,
    signal: null,
    said: ['leading 1 1', 'after the first close: 1 goes on', 'closed'],
  });
});
