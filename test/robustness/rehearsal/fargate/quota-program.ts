/**
 * The thread that enforces a task's share of a CPU, as Linux's CFS quota does: once the task's processes have used their
 * part of a period, they are paused until the next. What they use beyond it, between two looks, is taken from the next.
 */
import { parentPort, workerData } from 'node:worker_threads';
import { sleep } from '../../../support/until.js';
import { cpuMsOf, membersOf, mibOf, queuedMsOf, threadsOf } from './usage.js';

const PERIOD_MS = 100;

export interface QuotaSettings {
  readonly cpus: number;
}

/** The process groups of the task. */
export interface Groups {
  readonly gateway?: number;
  readonly check?: number;
}

/** Sent after each period. */
export interface Period {
  readonly cpuMs: number;
  readonly memoryMiB: number;
  /** How long the serving thread waited for one of the machine's CPUs. */
  readonly queuedMs: number;
  /** How late this thread woke up. The task was paused, or unchecked, for that much too long. */
  readonly lateMs: number;
}

const quotaMs = (workerData as QuotaSettings).cpus * PERIOD_MS;
let groups: Groups = {};
let counted = new Map<string, number>();
parentPort!.on('message', (changed: Groups) => {
  groups = { ...groups, ...changed };
});

const checkers = () => (groups.check === undefined ? [] : membersOf(groups.check));

/** The CPU time since the last call. */
function usedMs(): number {
  const threads = [...(groups.gateway === undefined ? [] : [groups.gateway]), ...checkers()].flatMap(threadsOf);
  const before = counted;
  counted = new Map(threads.map((thread) => [thread, cpuMsOf(thread)]));
  return [...counted].reduce((sum, [thread, ms]) => sum + Math.max(0, ms - (before.get(thread) ?? 0)), 0);
}

/** A health check shares Node's binary with the gateway, so only its own pages count. */
const memoryMiB = () =>
  checkers().reduce((sum, pid) => sum + mibOf(pid, 'RssAnon'), groups.gateway ? mibOf(groups.gateway, 'VmRSS') : 0);

function signal(targets: readonly number[], name: NodeJS.Signals): void {
  for (const group of targets) {
    try {
      process.kill(-group, name);
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'ESRCH') throw error;
    }
  }
}

const paused = new Set<number>();
let [leftMs, everQueuedMs] = [0, 0];
parentPort!.postMessage('ready');
for (;;) {
  const endMs = performance.now() + PERIOD_MS;
  let [cpuMs, lateMs] = [0, 0];
  leftMs = Math.min(quotaMs, leftMs + quotaMs);
  if (leftMs > 0) {
    signal([...paused], 'SIGCONT');
    paused.clear();
  }
  for (let nowMs = performance.now(); nowMs < endMs; nowMs = performance.now()) {
    if (leftMs <= 0) {
      for (const group of Object.values(groups)) if (group !== undefined) paused.add(group);
      signal([...paused], 'SIGSTOP');
    }
    // Two busy threads could use the rest in half the time.
    const waitMs = Math.min(endMs - nowMs, leftMs > 0 ? Math.max(2, leftMs / 2) : PERIOD_MS);
    await sleep(Math.ceil(waitMs));
    lateMs = Math.max(lateMs, performance.now() - nowMs - waitMs);
    const ms = usedMs();
    cpuMs += ms;
    leftMs -= ms;
  }
  const queuedMs = Math.max(0, queuedMsOf(groups.gateway ?? 0) - everQueuedMs);
  everQueuedMs += queuedMs;
  parentPort!.postMessage({ cpuMs, memoryMiB: memoryMiB(), queuedMs, lateMs } satisfies Period);
}
