/** Waits for task results and prints them. Ctrl-C stops waiting, but not the tasks. */

import { mkdtempSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { realClock } from '../../../base/clock.js';
import { isTenureError } from '../../../base/errors.js';
import { stringifyJson } from '../../../base/json-source.js';
import { anySet, anySignal } from '../../../base/latch.js';
import { quoted } from '../../../base/shell.js';
import type { TaskResult } from '../../../tasks/workforce/index.js';
import type { CommandCall } from '../../command.js';
import { EXIT, usage } from '../../failure.js';
import { parseDurationMs } from '../../option-values.js';
import { commandLine, type RepeatedFlags } from '../../output/command-lines.js';
import { ProgressLine } from '../../output/terminal.js';
import { terminationSignal } from '../../process/termination.js';
import { pauseNotes, readPause } from './pause.js';
import type { OpenPool } from './pool.js';

export interface WaitFlags {
  readonly timeout?: string;
}

/** Beyond this many keys, the printed command reads them from a file. */
const MAX_INLINE_KEYS = 10;

/**
 * Prints one line per finished task, in the order of `keys`.
 * @param stop stops waiting. Default: a termination signal
 */
export async function printResults(
  { options, print, note, json }: CommandCall<WaitFlags>,
  { pool, title, lookedIn }: OpenPool,
  keys: readonly string[],
  stop = terminationSignal(),
): Promise<number> {
  const limitMs = options.timeout === undefined ? undefined : parseDurationMs('--timeout', options.timeout);
  const late = new AbortController();
  const cancel = limitMs === undefined ? () => {} : realClock.after(limitMs, () => late.abort());
  const { signal, release } = anySignal(stop, late.signal);
  const progress = new ProgressLine();
  let ended = 0;
  let failed = 0;
  const showProgress = () => progress.show(ended, keys.length, 'tasks finished');
  try {
    // Only a hint, so it must not fail the wait or outlast it.
    const paused = await Promise.race([readPause(pool).catch(() => undefined), anySet(signal).then(() => undefined)]);
    for (const line of pauseNotes(title, paused, options)) note(`tenure: ${line}`);
    showProgress();
    for await (const result of pool.gather(keys, { signal, raw: true })) {
      progress.clear();
      if (options.json) json(result);
      else print(lineOf(result));
      ended += 1;
      if (result.state !== 'done') failed += 1;
      showProgress();
    }
  } catch (error) {
    const isUnknownTask = isTenureError(error, 'BadOption') && error.details?.key !== undefined;
    if (isUnknownTask) throw usage(`${error.message} ${lookedIn}`);
    if (!signal.aborted) throw error;
    progress.clear();
    note(`tenure: The tasks are still open. To wait again: ${waitAgain(title, keys.slice(ended), options)}`);
    return EXIT.timedOut;
  } finally {
    progress.clear();
    release();
    cancel();
  }
  return failed > 0 ? EXIT.notDone : EXIT.done;
}

/** The command line that resumes waiting. Many keys go into a file for `xargs`. */
function waitAgain(title: string, keys: readonly string[], options: RepeatedFlags): string {
  if (keys.length <= MAX_INLINE_KEYS) return commandLine(options, 'task wait', [title, ...keys]);
  const needsDashes = !title.startsWith('-') && keys.some((key) => key.startsWith('-'));
  const command = commandLine(options, 'task wait', [title]) + (needsDashes ? ' --' : '');
  const file = join(mkdtempSync(join(tmpdir(), 'tenure-')), 'keys');
  writeFileSync(file, `${keys.map(quoted).join('\n')}\n`);
  return `xargs ${command} < ${quoted(file)}`;
}

const lineOf = ({ key, state, value, error }: TaskResult): string =>
  [key, state, error ?? (value === undefined ? '' : stringifyJson(value))].join('  ').trimEnd();
