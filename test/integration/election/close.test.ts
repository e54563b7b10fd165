/** A closed election leaves no open handle. */

import { expect } from 'vitest';
import { engineEnv } from '../../../lib/local/engine/engine.js';
import { Subprocess } from '../../../lib/local/process/subprocess.js';
import { built } from '../../support/built.js';
import { test } from '../../support/scene.js';

// Caught: a client that is never destroyed, a timer or a listener that is left: the process would not end by itself.
test('elections share a client of their own, and after the last close the process ends by itself', async ({
  scene,
}) => {
  const program = built('test/support/shared-client.ts');
  const child = new Subprocess(process.execPath, [program, scene.table.tableName, scene.name], {
    env: { ...process.env, ...engineEnv(scene.table.endpoint) },
    output: 'show errors',
  });
  scene.afterwards(() => child.kill('SIGKILL'));
  const { code, signal } = await child.closed;
  expect({ code, signal, lines: child.out.trim().split('\n') }).toEqual({
    code: 0,
    signal: null,
    lines: ['leading 1 1', 'after the first close: 1 goes on', 'closed'],
  });
});
