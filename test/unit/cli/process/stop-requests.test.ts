/** Which signals count as requests to stop, and which as npm's copies. */
import { EventEmitter } from 'node:events';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { StopRequests } from '../../../../lib/cli/process/stop-requests.js';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

test.for([
  ['one Ctrl-C under npm', 'SIGINT', 1, [0, 499], 1],
  ['one stop under two npms', 'SIGTERM', 2, [0, 5, 5], 1],
  ['two quick Ctrl-Cs under npm', 'SIGINT', 1, [0, 5, 100, 5], 2],
  ['two signals to npm alone', 'SIGTERM', 1, [0, 500], 2],
  ['two signals that npm does not forward', 'SIGHUP', 1, [0, 5], 2],
  ['two quick signals without npm', 'SIGINT', 0, [0, 0], 2],
] as const)('counts %s', ([, signal, forwarders, gapsMs, requests]) => {
  const source = new EventEmitter();
  const handler = vi.fn();
  new StopRequests(source, signal, forwarders).listen(handler);
  for (const gapMs of gapsMs) {
    vi.advanceTimersByTime(gapMs);
    source.emit(signal);
  }
  expect(handler).toHaveBeenCalledTimes(requests);
});

test.for([
  [0, [true, false, false]],
  [1, [true, true, false]],
] as const)('after the last handler, only the copies of %i npms are still caught', ([forwarders, caught]) => {
  const source = new EventEmitter();
  const release = new StopRequests(source, 'SIGINT', forwarders).listen(() => release());
  expect(caught.map(() => source.emit('SIGINT'))).toEqual(caught);
});
