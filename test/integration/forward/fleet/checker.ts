/** Compares what the client was told with what the handlers have done. */
import type { Outcome } from './client.js';
import type { Commit } from './server-program.js';

export interface History {
  readonly outcomes: readonly Outcome[];
  /** A request's id for each start of its handler. */
  readonly starts: readonly string[];
  /** The fenced counter's items in the table. */
  readonly commits: readonly Commit[];
}

/** Each broken promise, as a sentence. */
export function violationsOf({ outcomes, starts, commits }: History): string[] {
  const violations: string[] = [];
  for (const { id, status, executed, body } of outcomes) {
    const counts = commits.filter((commit) => commit.id === id).map(({ count }) => count);
    const runs = Math.max(counts.length, starts.filter((started) => started === id).length);
    if (runs > 1) violations.push(`request ${id} ran ${runs} times`);
    if (executed === 'no' && runs > 0) violations.push(`request ${id} ran, but was reported as not executed`);
    if (status === 200 && !counts.some((count) => body === JSON.stringify({ id, count })))
      violations.push(`request ${id} was answered with ${body}, which is not in the table`);
  }
  const given = new Set<number>();
  for (const { count } of commits) {
    if (given.has(count)) violations.push(`the number ${count} was given out twice`);
    given.add(count);
  }
  return violations;
}
