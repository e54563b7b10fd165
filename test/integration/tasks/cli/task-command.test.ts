/** The outcome of a task's command whose worker loses the task. */
import { expect, onTestFinished, test } from 'vitest';
import { TaskCommands } from '../../../../lib/cli/commands/tasks/task-command.js';
import type { DeadlineEnforcerClient } from '../../../../lib/cli/process/deadline-enforcer-client.js';
import { zombieCheck } from '../../../../lib/cli/process/zombies.js';
import { ReleaseTask } from '../../../../lib/tasks/workforce/pool/handler-errors.js';
import { Finished, type Task } from '../../../../lib/tasks/workforce/run/handler.js';
import { ON_LINUX } from '../../../support/skips.js';
import { until } from '../../../support/until.js';

/** Starts a command that prints a result and exits with 0 on SIGUSR1, and on SIGTERM too. */
async function start() {
  const script = `trap 'echo sent; exit 0' USR1 TERM; echo $$ >&2; while :; do sleep 0.05; done`;
  const lines: string[] = [];
  const enforcer = {
    enforce: async () => {},
    signalToAll: async () => {},
    release() {},
  } as unknown as DeadlineEnforcerClient;
  const commands = new TaskCommands(enforcer, {
    command: ['sh', '-c', script],
    environment: {},
    timeoutMs: undefined,
    postpone: undefined,
    note: (_, line) => lines.push(line),
    warn() {},
  });
  onTestFinished(() => commands.kill());
  const lease = new AbortController();
  const task = { key: 'mail', payloadJson: '0', fence: {}, signal: lease.signal, remainingMs: () => 60_000 };
  const outcome = commands.run(task as Task);
  return { outcome, lease, pid: Number(await until('the command to start', () => lines[0])) };
}

test('a command that has succeeded while its worker was paused keeps its result', ON_LINUX, async () => {
  const { outcome, lease, pid } = await start();
  const hasExited = zombieCheck(pid);
  process.kill(pid, 'SIGUSR1');
  while (!hasExited()) Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 10);
  lease.abort();
  expect(await outcome).toStrictEqual(new Finished('sent'));
});

test('a command that exits with 0 because it was stopped gives its task back', async () => {
  const { outcome, lease } = await start();
  lease.abort();
  await expect(outcome).rejects.toBeInstanceOf(ReleaseTask);
});
