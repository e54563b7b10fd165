/** The hooks through which metrics and tracing observe the pools of a process. */
import { HookRegistry } from '../../../base/hooks.js';
import type { TraceContext } from '../store/trace-context.js';

/** The numbers of a pool's open, failed and dead tasks. */
type Counts = Readonly<Record<'open' | 'failed' | 'dead', number>>;

/** A `pool` is the cluster and the pool, as in `shop/sums`. */
export interface TaskInstrumentation {
  /** The trace context of a submission that is made now. */
  traceContext?(): TraceContext | undefined;
  /** A worker has started. */
  working?(pool: string): void;
  /** Wraps one call of a handler. `run` rejects with the error of a handler that has failed, or with a `ReleaseTask`. */
  around?(pool: string, task: TraceContext & { readonly key: string }, run: () => Promise<unknown>): Promise<unknown>;
  /** A worker has recorded the end of a task. */
  ended?(pool: string, state: 'done' | 'failed' | 'dead'): void;
  /** A worker has counted the pool's tasks, which it does only for this hook. */
  counted?(pool: string, counts: Counts): void;
}

export const taskHooks = new HookRegistry<TaskInstrumentation>('taskInstrumentations');

/**
 * Runs a handler inside the hooks `around`. The handler runs exactly once, and no hook can change its result.
 * @param throwUnlessDone tells the hooks how the try has ended
 */
export async function aroundHandler<Result>(
  pool: string,
  task: TraceContext & { readonly key: string },
  run: () => Promise<Result>,
  throwUnlessDone: (result: Result) => void,
): Promise<Result> {
  let running: Promise<Result> | undefined;
  const runOnce = (): Promise<Result> => {
    running ??= run();
    return running;
  };
  let call = (): Promise<unknown> => runOnce().then(throwUnlessDone);
  for (const hooks of taskHooks.all) {
    const inner = call;
    call = async () => hooks.around?.(pool, task, inner) ?? inner();
  }
  if (!taskHooks.isEmpty) await call().catch(() => {});
  return runOnce();
}
