/**
 * `npm start -- --lambda`: the functions of `tenure dev --work`, with the tour's work. The election runs at its own
 * speed. In a terminal only the telling is slowed down, so the reader's pace changes none of the times.
 */
import { join } from 'node:path';
import { realClock } from '../../lib/base/clock.js';
import { anySignal, onceSet } from '../../lib/base/latch.js';
import { packageRoot } from '../../lib/base/package-root.js';
import { LocalElection } from '../../lib/cli/commands/local/functions/local-election.js';
import { runnable } from '../../lib/local/process/runnable.js';
import type { Stage } from '../stage.js';
import { QUIT_KEYS, readKeys } from '../terminal/keyboard.js';
import { Pacer } from '../terminal/pacer.js';
import { wrap } from '../terminal/wrap.js';
import { runTour, timePrefix } from '../tour.js';
import { FullLog } from './full-log.js';
import { Story } from './story.js';
import { introductionOf, LAMBDA_TOUR } from './tour.js';

/** Each wait may take two leases and this much more, which includes a tick. */
const MARGIN_MS = 90_000;
const MAX_COLUMNS = 100;
const STEP_INDENT = ' '.repeat('1. '.length);
const EVENT_INDENT = ' '.repeat(timePrefix(0).length);
const TITLE = 'Leader election with Lambda functions';
const PACE_NOTE = 'This is told more slowly than it happens. Press Enter for the next line, or q to quit.';

/** Prints a text after a prefix, in as many lines as it needs. */
type Write = (prefix: string, text: string) => void;

/** @returns true, because every failure is thrown */
export async function showLambda(stage: Stage): Promise<boolean> {
  const { isLive, print, options, title } = stage;
  const log = new FullLog(stage.name);
  const pacer = new Pacer(realClock, print);
  const columns = Math.min(MAX_COLUMNS, process.stdout.columns || MAX_COLUMNS);
  const write: Write = (prefix, text) => {
    for (const line of wrap(prefix, text, columns)) pacer.add(line);
  };
  const quit = new AbortController();
  const { signal, release } = anySignal(stage.signal, quit.signal);
  const onKey = (key: string) => {
    if (QUIT_KEYS.includes(key)) quit.abort();
    if (key === '\r' || key === ' ') pacer.skip();
  };
  const stopReading = isLive ? readKeys(process.stdin, onKey) : undefined;
  if (!isLive) pacer.hurry();
  onceSet(signal, () => {
    pacer.stop();
    stopReading?.(); // a further Ctrl-C is a signal again, and can end a slow shutdown
  });
  try {
    const introduction = introductionOf(options.candidates, title.replace('engine: ', ''));
    for (const text of [TITLE, ...(isLive ? [PACE_NOTE] : []), '', ...introduction]) write('', text);
    await runElection({ ...stage, signal }, log, write);
    await pacer.printed;
    stage.signal.throwIfAborted();
  } catch (error) {
    if (!quit.signal.aborted) throw error;
  } finally {
    // After a failure, the story up to it comes before the error.
    pacer.hurry();
    await pacer.printed;
    stopReading?.();
    release();
    print('');
    for (const line of wrap('', `The full log of this run is in ${log.path}`, columns)) print(line);
  }
  return true;
}

/** Runs the tour on a local election, and ends its processes. */
async function runElection(stage: Stage, log: FullLog, write: Write): Promise<void> {
  const { client, endpoint, tableName, name } = stage;
  const { timings, candidates } = stage.options;
  const work = join(packageRoot(), 'demo/lambda/work.ts');
  const handlers = join(packageRoot(), 'lambda');
  const runtime = runnable(join(packageRoot(), 'lib/cli/commands/local/functions/runtime-program.ts'));
  const election = await LocalElection.bundle(
    { work, election: name, mode: 'always', timeoutMs: 900_000, candidates, timings },
    { runtime, handlers },
    (entry) => log.add(entry),
  );
  const failed = new AbortController();
  const { signal, release } = anySignal(stage.signal, failed.signal);
  const region = process.env.AWS_REGION ?? 'us-east-1';
  election.run({ client, endpoint, region, tableName, environment: {} }).catch((error) => failed.abort(error));
  const story = new Story({
    entries: log.entries,
    clock: realClock,
    timeoutMs: 2 * timings.leaseMs + MARGIN_MS,
    signal,
    logAt: (at, line) => write(log.prefixOf(at), line),
  });
  try {
    await runTour(LAMBDA_TOUR, {
      story,
      candidates,
      timings,
      print: (text) => write('', text),
      explain: (text) => write(STEP_INDENT, text),
      remark: (text) => write(EVENT_INDENT, text),
      runningCandidates: () => election.runningCandidates,
      kill: (pid) => process.kill(pid, 'SIGKILL'),
    });
  } finally {
    release();
    await election.stop();
  }
}
