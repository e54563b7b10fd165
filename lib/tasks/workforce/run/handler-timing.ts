/** Times each handler's code after an `await`. That slows all promises of the process, so it is on only while needed. */
import * as v8 from 'node:v8';
import type { ReadonlyLatch } from '../../../base/latch.js';
import { guarded } from '../../../base/thrown.js';
import { parents } from '../submit/parent-wait.js';

/** The ends of the claims that need the timing. */
const users = new Set<ReadonlyLatch>();
let disable: (() => void) | undefined;

export function timeHandlers(until: ReadonlyLatch): void {
  if (users.size === 0) disable = guarded(enable); // other runtimes may lack the hooks
  users.add(until);
  until.onceSet(() => release(until));
}

/** For tests, because the claims of an abandoned simulation never end. */
export function stopTimingHandlers(): void {
  for (const until of users) release(until);
}

function release(until: ReadonlyLatch): void {
  if (users.delete(until) && users.size === 0) disable?.();
}

function enable(): () => void {
  let stopTiming: (() => void) | undefined;
  const after = () => {
    stopTiming?.();
    stopTiming = undefined;
  };
  const before = () => {
    stopTiming = parents.getStore()?.startTiming();
  };
  const unhook = v8.promiseHooks.createHook({ before, after });
  return () => {
    after();
    unhook();
  };
}
