/** Tells a command that npm runs and waits for from one that has only inherited npm's environment. */
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { procPath } from '../../base/proc.js';

/** A script that puts something in the background. `&&` and redirections such as `2>&1` do not. */
const DETACHES = /(?<![&<>])&(?![&>])|\b(nohup|setsid)\b/;
const QUOTED = /\\.|'[^']*'|"(\\.|[^"\\])*"/g;

interface ProcessInfo {
  readonly parent: number;
  readonly commandLine: string;
}

/** The pid of the npm or npx that runs this process in the foreground, directly or through its shell. */
export function npmThatWaits(): number | undefined {
  const runner = scriptRunner();
  return runner !== undefined && isNpm(infoOf(runner)) ? runner : undefined;
}

/** The same, or the pid of any other package manager that runs it through a shell. */
export function scriptRunner(): number | undefined {
  const script = process.env.npm_lifecycle_script;
  if (script === undefined || DETACHES.test(script.replace(QUOTED, ''))) return undefined;
  const parent = infoOf(process.ppid);
  if (parent === undefined) return undefined;
  if (isNpm(parent)) return process.ppid;
  const isShellOfScript = parent.commandLine.includes(` -c ${script}`);
  return isShellOfScript ? parent.parent : undefined;
}

/**
 * The number of npm processes whose signals reach this one. npm signals only its child, so a shell in between ends the
 * chain. bash replaces itself with the script's command, and dash may not.
 */
export function countForwardingNpms(): number {
  if (process.env.npm_lifecycle_script === undefined) return 0;
  let count = 0;
  for (let info = infoOf(process.ppid); info !== undefined && isNpm(info); info = infoOf(info.parent)) count += 1;
  return count;
}

/** npm sets its process title to its command, such as `npm exec tenure` or `npm start`. */
const isNpm = (info: ProcessInfo | undefined): boolean => info?.commandLine.startsWith('npm ') ?? false;

function infoOf(pid: number): ProcessInfo | undefined {
  try {
    return process.platform === 'linux' ? fromProc(pid) : fromPs(pid);
  } catch {
    return undefined; // it has exited, or the system does not tell
  }
}

function fromProc(pid: number): ProcessInfo {
  const parent = Number(/^PPid:\s*(\d+)/m.exec(readFileSync(procPath(`${pid}/status`), 'utf8'))![1]);
  return { parent, commandLine: readFileSync(procPath(`${pid}/cmdline`), 'utf8').replaceAll('\0', ' ') };
}

function fromPs(pid: number): ProcessInfo {
  const args = ['-ww', '-o', 'ppid=', '-o', 'command=', '-p', String(pid)];
  const [, parent, commandLine] = /^\s*(\d+) (.*)/.exec(execFileSync('/bin/ps', args, { encoding: 'utf8' }))!;
  return { parent: Number(parent), commandLine: commandLine! };
}
