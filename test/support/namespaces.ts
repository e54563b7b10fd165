/** For tests whose process has a PID namespace, as a function has in Lambda. */
import { spawnSync } from 'node:child_process';
import type { TestOptions } from 'vitest';
import { AS_PID_1 } from './container.js';
import { ON_LINUX } from './skips.js';

/** The arguments of `unshare` that run a command below a shell. That is PID 1, which ignores most signals. */
export const BELOW_SHELL = [...AS_PID_1, 'sh', '-c', '"$@"; exit $?', '-'];

/** On Linux, a skip is a failure. Ubuntu needs `sudo sysctl kernel.apparmor_restrict_unprivileged_userns=0`. */
export const WITH_NAMESPACES: TestOptions = {
  skip: spawnSync('unshare', [...BELOW_SHELL, 'true']).status !== 0,
  ...ON_LINUX,
};
