/** A candidate's context, with the parts that a job needs. */
import { badOption } from '../base/option-checks.js';
import type { Context } from '../candidate/context.js';
import type { RunRecord, RunStore } from './run-record.js';

export interface JobContext extends Context {
  readonly runStore?: RunStore | undefined;
  /** Whether this process is a Lambda function, which has no time to wait for other hosts. */
  readonly isFunction?: boolean;
  /** Set by the metrics. Receives each run record that `schedule()` reads, and undefined when that call ends. */
  onRunRecord?: (record: RunRecord | undefined, wall: number) => void;
}

/** @throws TenureError `BadOption` if the election has an injected store, but none for runs */
export function runStoreOf({ runStore }: JobContext): RunStore {
  if (runStore !== undefined) return runStore;
  throw badOption('`effects.runs`', 'given together with `effects.store` for a scheduled job', undefined);
}
