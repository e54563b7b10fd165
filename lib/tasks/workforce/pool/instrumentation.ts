/** The hooks through which metrics and tracing observe the pools of a process. */
import { processWide } from '../../../base/process-wide.js';
import type { TraceContext } from '../store/trace-context.js';

/** The numbers of a pool's open, failed and dead tasks. */
type Counts = Readonly<Record<'open' | 'failed' | 'dead', number>>;

/** A `pool` is the cluster and the pool, as in `shop/sums`. */
export interface TaskInstrumentation {
  /** The trace context of a submission that is made now. */
  traceContext?(): TraceContext | undefined;
  /** A worker has started. */
  working?(pool: string): void;
  /** Wraps one call of a handler. */
  around?(pool: string, task: TraceContext & { readonly key: string }, run: () => Promise<unknown>): Promise<unknown>;
  /** A worker has recorded the end of a task. */
  ended?(pool: string, state: 'done' | 'failed' | 'dead'): void;
  /** A worker has counted the pool's tasks, which it does only for this hook. */
  counted?(pool: string, counts: Counts): void;
}

const registered = () => processWide('taskInstrumentations', () => new Map<object, TaskInstrumentation>());

export const instrumentations = (): TaskInstrumentation[] => [...registered().values()];

/** Adds hooks, unless `owner` has some already. Returns a function that removes them. */
export function instrument(owner: object, create: () => TaskInstrumentation): () => void {
  if (!registered().has(owner)) registered().set(owner, create());
  return () => void registered().delete(owner);
}
