/**
 * A skipped test fails the run in CI and wherever its file was named, because it usually lacks a program. The options
 * made here mark the exceptions, which are only reported.
 */
import type { TestOptions } from 'vitest';

declare module 'vitest' {
  interface TaskMeta {
    /** Why skipping this test is no failure. */
    excuse?: string;
  }
}

/** Skips a test or a suite unless it applies to this system. @param needs what it needs, for the report */
export const onlyIf = (applies: boolean, needs: string): TestOptions =>
  applies ? {} : { skip: true, meta: { excuse: `it needs ${needs}` } };

export const ON_LINUX = onlyIf(process.platform === 'linux', 'Linux');
