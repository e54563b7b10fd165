/** Finds guardian processes through `/proc`. Finds none on systems without it. */
import { readdirSync, readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';

/** The pids of guardians started by these processes, even if those have exited. */
export function guardiansOf(pids: ReadonlySet<number>): number[] {
  const running = entriesOf('/proc').filter((name) => /^\d+$/.test(name));
  return running.map(Number).filter((pid) => {
    const [name, parent] = argumentsOf(pid)[0]!.split(' ');
    return name === 'tenure-guardian' && pids.has(Number(parent));
  });
}

/** The pids of a process's children, including zombies. */
export function childrenOf(parent: number): number[] {
  const isChild = (pid: string) => /^\d+$/.test(pid) && textOf(`/proc/${pid}/status`).includes(`\nPPid:\t${parent}\n`);
  return entriesOf('/proc').filter(isChild).map(Number);
}

/** Kills a `tenure` command and its deadline enforcer, so that only its guardian can stop the user's commands. */
export function killWithEnforcer(tenure: number): void {
  process.kill(tenure, 'SIGSTOP'); // so that it starts no other enforcer
  const enforcer = childrenOf(tenure).find((pid) => argumentsOf(pid).join().includes('deadline-enforcer'));
  if (enforcer !== undefined) process.kill(enforcer, 'SIGKILL');
  process.kill(tenure, 'SIGKILL');
  if (enforcer === undefined)
    throw new Error(`Expected process ${tenure} to have a deadline enforcer, but it had none.`);
}

/** Waits up to `limitMs` for those guardians to exit, and returns the ones that remain. */
export async function guardiansLeft(pids: ReadonlySet<number>, limitMs: number): Promise<number[]> {
  const until = performance.now() + limitMs;
  for (;;) {
    const left = guardiansOf(pids);
    if (left.length === 0 || performance.now() > until) return left;
    await sleep(200);
  }
}

function entriesOf(folder: string): string[] {
  try {
    return readdirSync(folder);
  } catch {
    return [];
  }
}

/** Ends with an empty string. */
export const argumentsOf = (pid: number): string[] => textOf(`/proc/${pid}/cmdline`).split('\0');

/** Empty for a process that has just exited. */
function textOf(file: string): string {
  try {
    return readFileSync(file, 'utf8');
  } catch {
    return '';
  }
}
