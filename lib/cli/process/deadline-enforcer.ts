/**
 * A separate process that kills a command's processes at its deadline, and those of all commands when its parent exits. A
 * command therefore stops with its lease even if `tenure run` or `tenure work` is stopped (SIGSTOP) or killed
 * (SIGKILL).
 *
 * Each input line holds a group and a deadline. Only the parent holds the input pipe, so EOF means that the parent has
 * exited. Each output line is an acknowledgement, or the name of a shutdown signal that this process has received.
 * This file is a program and must not be imported.
 */
import { createInterface } from 'node:readline';
import { hostMs } from '../../local/process/host-clock.js';
import type { Deadline, DeadlineMessage } from './deadline-enforcer-client.js';
import { killSession } from './session.js';
import { SHUTDOWN_SIGNALS } from './shutdown-signals.js';

/** Timers stop while the machine is suspended, so the clocks are also polled. */
const CHECK_EVERY_MS = 1_000;

/** By process group. */
const deadlines = new Map<number, Deadline>();
let timer: NodeJS.Timeout | undefined;
const check = () => {
  clearTimeout(timer);
  let nextMs = CHECK_EVERY_MS;
  for (const [group, { mono, wall }] of deadlines) {
    const leftMs = Math.min(mono - hostMs(), wall - Date.now());
    if (leftMs > 0) nextMs = Math.min(nextMs, Math.ceil(leftMs));
    else {
      killSession(group);
      deadlines.delete(group);
    }
  }
  if (deadlines.size > 0) timer = setTimeout(check, nextMs);
};
createInterface({ input: process.stdin })
  .on('line', (line) => {
    const { n, group, deadline } = JSON.parse(line) as DeadlineMessage;
    if (deadline === undefined) deadlines.delete(group);
    else deadlines.set(group, deadline);
    check();
    // Let the event loop poll once more, so that a signal that arrived before this line is reported first.
    setImmediate(() => setImmediate(() => process.stdout.write(`${n}\n`)));
  })
  .on('close', () => {
    for (const group of deadlines.keys()) killSession(group);
    process.exit();
  });
// Survive the signals that stop the parent. EOF on the pipe ends this process.
for (const signal of SHUTDOWN_SIGNALS) process.on(signal, () => process.stdout.write(`${signal}\n`));
process.on('SIGUSR2', () => {}); // nodemon sends it to all processes
process.stdout.on('error', () => {});
