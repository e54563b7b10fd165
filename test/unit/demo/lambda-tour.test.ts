/** The story of the Lambda tour, for logs that a real run gives only now and then. */
import { beforeEach, expect, test } from 'vitest';
import { Story } from '../../../demo/lambda/story.js';
import { LAMBDA_TOUR } from '../../../demo/lambda/tour.js';
import { runTour, timePrefix } from '../../../demo/tour.js';
import { realClock } from '../../../lib/base/clock.js';
import type { LogEntry } from '../../../lib/cli/commands/local/functions/log.js';
import { eventsOf, FAILOVER } from '../../support/lambda-story.js';
import { startVirtualTime } from '../../support/virtual-time.js';

beforeEach(startVirtualTime);

const ENTRIES = {
  tick: { source: 'tick', step: 'tick', message: 'invokes the candidates' },
  aLeads: { source: 'a', pid: 1, step: 'leader', message: 'leads term 1 in process 1' },
  bSkips: { source: 'b', pid: 2, message: 'INFO Skipped: a leads term 1' },
  one: { source: 'a', pid: 1, message: 'counted to 1' },
  two: { source: 'a', pid: 1, message: 'counted to 2' },
  three: { source: 'a', pid: 1, message: 'counted to 3' },
  four: { source: 'a', pid: 1, message: 'counted to 4' },
  end: { source: 'a', pid: 1, step: 'end', message: 'process 1 ended with SIGKILL' },
  timer: { source: 'timer', step: 'timer', message: 'no heartbeat for 3.0 s: invokes the watchdog' },
  expired: { source: 'watchdog', pid: 3, message: 'INFO expired election=demo waitedMs=3000' },
  oldRecord: { source: 'stream', step: 'stream', message: 'term 1 elected: invokes the publisher' },
  record: { source: 'stream', step: 'stream', message: 'term 1 expired: invokes the publisher' },
  event: { source: 'event', step: 'event', message: 'Leader Expired invokes the candidates' },
  bLeads: { source: 'b', pid: 2, step: 'leader', message: 'leads term 2 in process 2', failoverMs: 3_011 },
  aSkips: { source: 'a', pid: 4, message: 'INFO Skipped: b leads term 2' },
  five: { source: 'b', pid: 2, message: 'counted to 5' },
  oneAgain: { source: 'b', pid: 2, message: 'counted to 1' },
} satisfies Record<string, Omit<LogEntry, 'at'>>;

type Name = keyof typeof ENTRIES;

const START: Name[] = ['tick', 'aLeads', 'bSkips', 'one', 'two', 'three'];
const USUAL: Name[] = ['end', 'timer', 'expired', 'record', 'event', 'bLeads', 'aSkips', 'five'];
const TOLD_START = ['tick', 'term 1', 'counted to 1', 'counted to 2', 'counted to 3'];

/** Runs the tour on a log that gets an entry every 100 ms, and the second part only after the kill. */
async function subjectsOf(beforeKill: Name[], afterKill: Name[]): Promise<string[]> {
  const startedAt = Date.now();
  const entries: LogEntry[] = [];
  const feed = (names: Name[]) => {
    for (const [index, name] of names.entries()) {
      setTimeout(() => entries.push({ ...ENTRIES[name], at: Date.now() }), 100 * (index + 1));
    }
  };
  const lines: string[] = [];
  const print = (line: string) => lines.push(line);
  const logAt = (at: number, line: string) => print(timePrefix(at - startedAt) + line);
  const story = new Story({ entries, clock: realClock, timeoutMs: 5_000, signal: new AbortController().signal, logAt });
  feed(beforeKill);
  await runTour(LAMBDA_TOUR, {
    story,
    candidates: 2,
    timings: { leaseMs: 3_000, renewMs: 900 },
    print,
    explain: print,
    remark: print,
    runningCandidates: () => 1,
    kill: () => feed(afterKill),
  });
  const events = eventsOf(lines.join('\n'));
  const times = events.map(({ seconds }) => seconds);
  expect(times).toEqual([...times].sort((a, b) => a - b));
  expect(events.find(({ subject }) => subject === 'term 2')?.step).toBe(LAMBDA_TOUR.steps.length);
  return events.map(({ subject }) => subject);
}

test('effects that are logged before their causes are told after them', async () => {
  const start: Name[] = ['tick', 'bSkips', 'aLeads', 'one', 'two', 'three'];
  const rest: Name[] = ['end', 'oldRecord', 'timer', 'record', 'event', 'aSkips', 'bLeads', 'five', 'expired'];
  expect(await subjectsOf(start, rest)).toEqual([...TOLD_START, ...FAILOVER, 'counted to 5']);
});

test('work that the leader does just before it dies is told before the crash', async () => {
  const told = await subjectsOf(START, ['four', ...USUAL]);
  expect(told).toEqual([...TOLD_START, 'counted to 4', ...FAILOVER, 'counted to 5']);
});

test('a timer that fired before the crash, as with a lease below a second, is not told as its effect', async () => {
  const rest = USUAL.filter((name) => name !== 'timer');
  expect(await subjectsOf(['timer', ...START], rest)).not.toContain('timer');
});

test('the event is not told as the cause of a leader that a tick has invoked', async () => {
  const rest: Name[] = ['end', 'timer', 'tick', 'bLeads', 'expired', 'five', 'record', 'event', 'aSkips'];
  const told = await subjectsOf(START, rest);
  expect(told).toEqual([...TOLD_START, 'SIGKILL', 'timer', 'tick', 'watchdog', 'term 2', 'counted to 5']);
});

test.for(USUAL.filter((name) => name !== 'timer'))('the tour fails if the log lacks the entry "%s"', async (lost) => {
  const rest = USUAL.filter((name) => name !== lost);
  await expect(subjectsOf(START, rest)).rejects.toThrow('waited in vain');
});

test('the tour fails if the next leader starts the work again', async () => {
  await expect(subjectsOf(START, [...USUAL.slice(0, -1), 'oneAgain'])).rejects.toThrow('counted to 1');
});
