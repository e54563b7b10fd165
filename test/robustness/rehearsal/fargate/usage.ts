/** The CPU time and the memory of processes, from `/proc`. A process that has ended uses none. */
import { readdirSync, readFileSync } from 'node:fs';

function unlessGone<T>(read: () => T, otherwise: T): T {
  try {
    return read();
  } catch (error) {
    if (/ENOENT|ESRCH/.test((error as NodeJS.ErrnoException).code ?? '')) return otherwise;
    throw error;
  }
}

const textOf = (path: string) => unlessGone(() => readFileSync(`/proc/${path}`, 'utf8'), '');

export const threadsOf = (pid: number): string[] =>
  unlessGone(() => readdirSync(`/proc/${pid}/task`), []).map((thread) => `${pid}/task/${thread}`);

/** Unlike the times in `stat`, which count in steps of 10 ms, this is exact enough for a quota of 25 ms. */
export const cpuMsOf = (thread: string): number => Number(textOf(`${thread}/schedstat`).split(' ')[0]) / 1e6;

/** How long the main thread has been ready to run while the machine's CPUs were busy. */
export const queuedMsOf = (pid: number): number => Number(textOf(`${pid}/schedstat`).split(' ')[1] ?? 0) / 1e6;

export const mibOf = (pid: number, field: 'VmRSS' | 'RssAnon'): number =>
  Number(new RegExp(`${field}:\\s+(\\d+)`).exec(textOf(`${pid}/status`))?.[1] ?? 0) / 1024;

/** The processes of a process group. */
export const membersOf = (group: number): number[] =>
  readdirSync('/proc')
    .map(Number)
    .filter((pid) => pid >= group && textOf(`${pid}/stat`).split(') ').at(-1)!.split(' ')[2] === `${group}`);
