/**
 * A process of its own that enforces the deadlines of commands: it kills a command's process group when the lease ends, and
 * all of them when its parent has ended. So a command ends with its lease even where `tenure run` or `tenure work` was stopped
 * (SIGSTOP) or killed (SIGKILL), and can do nothing itself. It knows no election: it reads a group and a deadline from
 * each line of its input.
 *
 * Its input is a pipe that its parent alone holds: the end of the pipe says that the parent has ended. A program, never imported.
 */
import { createInterface } from 'node:readline';
import { hostMs } from '../../local/process/host-clock.js';
import type { Deadline, DeadlineOrder } from './deadline-enforcer-client.js';

/** Timers too stand still while the machine is suspended: the clocks are read again and again. */
const CHECK_EVERY_MS = 1_000;

/** By process group. */
const deadlines = new Map<number, Deadline>();
let timer: NodeJS.Timeout | undefined;
const kill = (group: number) => {
  try {
    process.kill(-group, 'SIGKILL');
  } catch {
    // It has ended.
  }
};
const check = () => {
  clearTimeout(timer);
  let nextMs = CHECK_EVERY_MS;
  for (const [group, { mono, wall }] of deadlines) {
    const leftMs = Math.min(mono - hostMs(), wall - Date.now());
    if (leftMs > 0) nextMs = Math.min(nextMs, Math.ceil(leftMs));
    else {
      kill(group);
      deadlines.delete(group);
    }
  }
  if (deadlines.size > 0) timer = setTimeout(check, nextMs);
};
createInterface({ input: process.stdin })
  .on('line', (line) => {
    const { n, group, deadline } = JSON.parse(line) as DeadlineOrder;
    if (deadline === undefined) deadlines.delete(group);
    else deadlines.set(group, deadline);
    check();
    process.stdout.write(`${n}\n`);
  })
  .on('close', () => {
    for (const group of deadlines.keys()) kill(group);
    process.exit();
  });
// It has to outlive the signals that end its parent; it cannot remain for ever, because the pipe ends.
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP', 'SIGQUIT'] as const) process.on(signal, () => {});
process.stdout.on('error', () => {});
