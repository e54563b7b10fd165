/** The process harness: collected output, waiting for it, and process groups. */
import { expect, onTestFinished, test } from 'vitest';
import { programBeside } from '../../../lib/base/thread.js';
import { runnable } from '../../../lib/local/process/runnable.js';
import { Subprocess, type SubprocessOptions } from '../../../lib/local/process/subprocess.js';
import { until } from '../../support/until.js';
import { isGone } from './helpers.js';

function start(file: string, args: string[], options?: SubprocessOptions): Subprocess {
  const child = new Subprocess(file, args, options);
  onTestFinished(() => void (child.isClosed || child.kill('SIGKILL')));
  return child;
}

test('collects each stream, and waits for literal text or a pattern', async () => {
  const child = start('sh', ['-c', 'echo "port (1+1): 42"; echo oops >&2; exit 3']);
  await child.waitFor('(1+1)', 'out');
  expect((await child.waitFor(/: (\d+)/))[1]).toBe('42');
  expect(await child.closed).toEqual({ code: 3, signal: null });
  expect(child).toMatchObject({ out: 'port (1+1): 42\n', err: 'oops\n' });
});

test('stops waiting when the output ends, and quotes it', async () => {
  await expect(start('sh', ['-c', 'echo failed']).waitFor('ready')).rejects.toThrow(/did not print "ready".*\nfailed/);
});

test('ends all processes of a group', async () => {
  const shell = start('sh', ['-c', 'sleep 600 & echo $!; wait'], { group: true });
  const [pid] = await shell.waitFor(/\d+\n/);
  await shell.end();
  await until('the grandchild to exit', () => isGone(Number(pid)));
});

test('ends a group when its parent is killed', async () => {
  const parent = start(process.execPath, [runnable(programBeside(import.meta.url, 'group-program'))]);
  const [pid] = await parent.waitFor(/\d+\n/, 'out');
  await parent.end();
  await until('the grandchild to exit', () => isGone(Number(pid)));
});
