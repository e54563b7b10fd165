/** The handler of a pool's Lambda worker: `sums.addLambdaWorker({ work: { entry: 'lambda.ts' } })`. */
// #region workforce-lambda
import type { Task } from 'tenure/workforce';

/** Sums the numbers of one task. The return value is the result. If it throws, the task is retried. */
export async function work({ payload, signal }: Task): Promise<number> {
  let sum = 0;
  for (const number of payload as number[]) {
    signal.throwIfAborted(); // the invocation is ending; another one restarts this task
    sum += number;
  }
  return sum;
}
// #endregion
