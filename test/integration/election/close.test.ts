/** A closed election leaves no open handle. */

import { expect } from 'vitest';
import { engineEnv } from '../../../lib/local/engine/engine.js';
import { Subprocess } from '../../../lib/local/process/subprocess.js';
import { built, stallFreeEnv } from '../../support/built.js';
import { test } from '../../support/scene.js';

// A leaked client, timer or listener would keep the process alive.
test('elections share one client, and the process exits by itself after the last close', async ({ scene }) => {
  const program = built('test/support/shared-client.ts');
  const child = new Subprocess(process.execPath, [program, scene.table.tableName, scene.name], {
    env: { ...process.env, ...engineEnv(scene.table.endpoint), ...stallFreeEnv(scene.table.endpoint) },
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
