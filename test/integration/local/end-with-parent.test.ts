/** Children do not outlive their parent. Uses a real parent, a real engine and real signals. */
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { createInterface } from 'node:readline';
import { describe, expect, test } from 'vitest';
import { built } from '../../support/built.js';
import { until } from '../../support/until.js';
import { afterwards, isDead, isGone, isolateEachTest, tablesAt } from './helpers.js';

isolateEachTest();

describe('the lifetime of an engine', () => {
  /** Starts a parent process that starts an engine, prints its address, and then runs the code in `then`. */
  const parent = async (then: string) => {
    const source = `
      import { startEngine } from ${JSON.stringify(built('lib/local/engine/engine.ts'))};
      const engine = await startEngine({ engine: 'dynoxide' });
      console.log(JSON.stringify({ pid: engine.pid, endpoint: engine.endpoint }));
      ${then}`;
    const child = spawn(process.execPath, ['--input-type=module', '-e', source], {
      detached: true,
      stdio: ['ignore', 'pipe', 'inherit'],
    });
    const exit = once(child, 'exit');
    afterwards(() => child.kill('SIGKILL'));
    const lines = createInterface({ input: child.stdout })[Symbol.asyncIterator]();
    const engine = JSON.parse((await lines.next()).value) as { pid: number; endpoint: string };
    afterwards(() => isGone(engine.pid) || process.kill(engine.pid, 'SIGKILL'));
    return { child: child as ChildProcess & { pid: number }, exit, lines, ...engine };
  };

  test.each(['running', 'stopped by SIGSTOP'])(
    'an engine that is %s dies with its parent, even by SIGKILL',
    async (state) => {
      const { child, pid, endpoint } = await parent('setInterval(() => {}, 60_000);');
      expect(await tablesAt(endpoint)).toEqual([]);
      if (state !== 'running') process.kill(pid, 'SIGSTOP');
      child.kill('SIGKILL');
      await until('the endpoint to be dead', () => isDead(endpoint));
    },
  );

  test('an engine does not keep a finished program alive', async () => {
    const { exit, endpoint } = await parent('');
    expect(await exit).toEqual([0, null]);
    await until('the endpoint to be dead', () => isDead(endpoint));
  });

  test('stop() resolves as the last statement of a program', async () => {
    const { exit, lines } = await parent(`await engine.stop(); console.log('stopped');`);
    expect((await lines.next()).value).toBe('stopped');
    expect(await exit).toEqual([0, null]);
  });

  test('Ctrl-C reaches the program, not its engine', async () => {
    const then = `process.on('SIGINT', () => console.log('interrupted')); setInterval(() => {}, 60_000);
      console.log('ready');`;
    const { child, lines, endpoint } = await parent(then);
    expect((await lines.next()).value).toBe('ready');
    // A terminal signals the whole process group.
    process.kill(-child.pid, 'SIGINT');
    expect((await lines.next()).value).toBe('interrupted');
    expect(await tablesAt(endpoint)).toEqual([]);
  });
});
