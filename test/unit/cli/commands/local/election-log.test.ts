/** The log of `tenure dev --work`. */
import { expect, test } from 'vitest';
import { ElectionLog, type LogEntry } from '../../../../../lib/cli/commands/local/functions/log.js';
import { CRASH_PREFIX } from '../../../../../lib/serverless/crashes.js';
import { logLine } from '../../../../../lib/serverless/telemetry.js';

/** A log in which process 7 leads. */
function logOf(settings: { inspect?: number; watch?: boolean } = {}) {
  const entries: LogEntry[] = [];
  const log = new ElectionLog((entry) => entries.push(entry), settings);
  const print = (line: string) => log.output('dev-a', 7, line);
  print(logLine('heartbeater', 'INFO', 'elected', { term: 1 }));
  const hints = () => entries.filter(({ step }) => step === 'hint').map(({ message }) => message);
  return { log, entries, print, hints };
}

test("a failover is timed from the leader's crash, but not from its other errors or across a reload", () => {
  const { log, entries, print } = logOf();
  const isTimed = () => {
    log.step('tick', 'tick', 'invokes the candidates');
    return entries.at(-1)!.failoverMs !== undefined;
  };
  print(logLine('work', 'ERROR', 'planned', {}));
  expect(isTimed()).toBe(false);
  print(logLine('work', 'ERROR', `${CRASH_PREFIX}planned`, {}));
  expect(isTimed()).toBe(true);
  log.step('reload', 'watch', 'work.ts has changed');
  expect(isTimed()).toBe(false);
});

test.each([
  [{}, []],
  [{ watch: true }, []],
  [{ inspect: 9229 }, [expect.stringContaining('restart this command')]],
])('with %j, the end of a term has the hints %j', (settings, expected) => {
  const { print, hints } = logOf(settings);
  print(logLine('heartbeater', 'INFO', 'lost', { term: 1 }));
  expect(hints()).toEqual(expected);
});

test("the refusal of a replaced leader's transaction gets no hint", () => {
  const { print, hints } = logOf();
  print('TenureError: Tenure: term 1 is fenced off: another holder has raised "dev". Stop the work.');
  expect(hints()).toEqual([]);
});
