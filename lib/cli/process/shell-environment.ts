/**
 * Carries environment variables past the shell that starts a command. dash drops names such as `spring.profiles.active`,
 * and every shell resets some variables of its own.
 *
 * Each such `name=value` travels in a carrier variable with a plain name, and `env -S` restores it after the shell. `env`
 * expands the carriers itself, so no value is ever an argument, which the process list would show.
 */
import { spawnSync } from 'node:child_process';

const ENV = '/usr/bin/env';
const PLAIN_NAME = /^[A-Za-z_]\w*$/;
/** `PWD` is left to the shell, which sets it only if it is missing or wrong. */
const SHELL_VARIABLES = ['IFS', 'LINENO', 'OPTIND', 'PPID', 'PS1', 'PS2', 'PS4'];
/** Runs a program unchanged. `env` would take a path that contains `=` for one more variable. */
const PASS_THROUGH = ['/usr/bin/nice', '-n', '0', '--'];

interface Launch {
  readonly command: readonly string[];
  readonly env: NodeJS.ProcessEnv;
}

let envCanExpand: boolean | undefined;

/** The command and the environment to give the shell, so that `command` gets all of `env`. */
export function throughShell(command: readonly string[], env: NodeJS.ProcessEnv): Launch {
  if (namesAtRisk(env).length === 0) return { command, env };
  // BusyBox, and GNU coreutils before 8.30, have no `env -S`.
  envCanExpand ??= outputOf(withCarriers([ENV], { 'a.b': 'c d' })).includes('\na.b=c d\n');
  return envCanExpand ? withCarriers(command, env) : { command, env };
}

/** Warns on a system whose shell drops some of these variables, and whose `env` cannot restore them. */
export function warnOfLostVariables(warn: (message: string) => void, env: NodeJS.ProcessEnv = process.env): void {
  const names = Object.keys(env).filter((name) => !PLAIN_NAME.test(name));
  if (names.length === 0) return;
  const output = outputOf(throughShell([ENV], Object.fromEntries(names.map((name) => [name, '']))));
  const lost = names.filter((name) => !output.includes(`\n${name}=\n`));
  if (lost.length === 0) return;
  warn(
    `The command will not get ${lost.join(', ')}: /bin/sh drops such names, and ${ENV} has no -S to restore them. ` +
      'Install GNU coreutils 8.30 or later.',
  );
}

function namesAtRisk(env: NodeJS.ProcessEnv): string[] {
  const isAtRisk = (name: string): boolean => !PLAIN_NAME.test(name) || SHELL_VARIABLES.includes(name);
  return Object.keys(env).filter((name) => name !== '' && env[name] !== undefined && isAtRisk(name));
}

function withCarriers(command: readonly string[], given: NodeJS.ProcessEnv): Launch {
  const env = { ...given };
  const removals: string[] = [];
  const assignments: string[] = [];
  for (const [index, name] of namesAtRisk(given).entries()) {
    const carrier = `_TENURE_${index}`;
    env[carrier] = `${name}=${given[name]}`;
    delete env[name];
    removals.push(`-u ${carrier}`);
    assignments.push(`\${${carrier}}`);
  }
  const restore = [ENV, '-S', [...removals, '--', ...assignments].join(' ')];
  return { command: [...restore, ...(command[0]!.includes('=') ? PASS_THROUGH : []), ...command], env };
}

/** Runs a probe through the shell. Each line of the result follows a newline. */
function outputOf({ command, env }: Launch): string {
  const { stdout } = spawnSync('/bin/sh', ['-c', 'exec "$@"', 'tenure', ...command], { env, encoding: 'utf8' });
  return `\n${stdout ?? ''}`;
}
