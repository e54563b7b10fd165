/** Judges the records that the work has left. Each violation starts with the name of its kind. */

/** @param steps the term of each step, in the order in which the steps were appended to one file */
export function judgeSteps(steps: readonly number[]): string[] {
  const late = new Map<number, number>();
  let latest = 0;
  for (const term of steps) {
    if (term < latest) late.set(term, (late.get(term) ?? 0) + 1);
    latest = Math.max(latest, term);
  }
  return [...late].map(([term, count]) => `overlap: term ${term} took ${count} steps after its successor had begun`);
}

/**
 * Each update reads a counter and writes the next number. A number may be missing, because replies get lost.
 * @param written the numbers whose writes were acknowledged, in any order
 * @param stored the counter at the end
 */
export function judgeCounter(key: string, written: readonly number[], stored: number): string[] {
  const sorted = [...written].sort((a, b) => a - b);
  const repeated = new Set(sorted.filter((count, n) => count === sorted[n - 1]));
  const violations = [...repeated].map((count) => `lost update: several holders of ${key} wrote ${count}`);
  const highest = sorted.at(-1) ?? 0;
  if (stored < highest) violations.push(`lost update: ${key} had reached ${highest}, and ended at ${stored}`);
  return violations;
}

/** A task or a job's firing with one try, whose command was running when its service was stopped. */
export interface StoppedWork {
  readonly name: string;
  readonly kind: 'task' | 'job';
  /** Whether the supervisor signalled the command too. */
  readonly wasSignalled: boolean;
  /** Whether a signal kills the command. Otherwise it stops early, and exits with 0. */
  readonly diesOfSignal: boolean;
  /** How often the command has recorded its start, and its end. */
  readonly starts: number;
  readonly finishes: number;
  /** Tenure's record. For a task, that is after another worker has had its turn. */
  readonly state: string | undefined;
}

export function judgeStop(work: StoppedWork): string[] {
  const { name, kind, wasSignalled, diesOfSignal, starts, finishes, state } = work;
  if (state === 'done' && finishes === 0) return [`unfinished: ${name} is done, but its command never finished`];
  const isHandedBack = wasSignalled && kind === 'task' && !diesOfSignal;
  const expected = wasSignalled && !isHandedBack ? 'failed' : 'done';
  if (state !== expected) return [`wrong outcome: ${name} is ${state}, and should be ${expected}`];
  if (state === 'failed' && finishes > 0) return [`wrong outcome: ${name} has failed, but its command finished`];
  if (finishes > 1 || (starts > 1 && !isHandedBack)) return [`repeated: ${name} started ${starts} times`];
  return [];
}
