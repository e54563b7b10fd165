/** Compares a file with the tasks that the pool already has, so that an edited file is refused before any of it is submitted. */
import { TenureError } from '../../../base/errors.js';
import { isSameJson } from '../../../base/json-text.js';
import type { PoolContext } from '../../../tasks/workforce/pool/context.js';
import { readEach } from '../../../tasks/workforce/pool/requests.js';
import { batchesOf } from '../../../tasks/workforce/store/batches.js';
import { MAX_READ_BATCH } from '../../../tasks/workforce/store/task-record.js';
import type { InputTask } from './task-input.js';

/** Whether the pool has a task's key with the same payload, with another one, or not at all. */
export type Match = 'same' | 'conflict' | 'new';

const CONCURRENT_READS = 4;

/** Yields the match of each task, in order. Every task must have a key. */
export async function* matchesOf(context: PoolContext, tasks: readonly InputTask[]): AsyncGenerator<Match> {
  for (const batches of batchesOf(batchesOf(tasks, MAX_READ_BATCH), CONCURRENT_READS)) {
    yield* (await Promise.all(batches.map((batch) => compare(context, batch)))).flat();
  }
}

async function compare(context: PoolContext, tasks: readonly InputTask[]): Promise<Match[]> {
  const found = await readEach(context, [...new Set(tasks.map(({ key }) => key!))]);
  return tasks.map(({ key, json }) => {
    const stored = found.get(key!);
    if (stored instanceof TenureError) throw stored;
    if (stored === undefined) return 'new';
    return isSameJson(stored.payload, json) ? 'same' : 'conflict';
  });
}

/**
 * Release 0.2 counted blank lines when it numbered keys. A file that it submitted keeps those keys, or its tasks would be
 * doubled. Such a file left a gap at its first blank line.
 */
export async function withEarlierNumbering(
  context: PoolContext,
  tasks: readonly InputTask[],
  prefix: string,
): Promise<readonly InputTask[]> {
  const byLine = (task: InputTask) => ({ ...task, key: `${prefix}-${task.line}` });
  const afterBlank = tasks.find(({ line }, at) => line !== at + 1);
  if (afterBlank === undefined) return tasks;
  const [now, earlier] = await compare(context, [afterBlank, byLine(afterBlank)]);
  return now === 'new' && earlier === 'same' ? tasks.map(byLine) : tasks;
}
