/** Up to release 0.9, the constructor of `Lock` took a function that received a waiter with public fields. */

import type { TenureError } from '../base/errors.js';
import type { LeaseRecord } from '../lease/record.js';
import type { Grant } from './grant.js';
import type { LocalLock } from './local-lock.js';
import type { Waiter } from './waiting.js';

/** Of the fields that the function can set, the lock reads `failure`, `polledAt` and `foundSpare`. */
interface DeprecatedWaiter extends Pick<Waiter, 'stop' | 'leftMs' | 'ended'> {
  failure: TenureError | undefined;
  hasGivenUp?: boolean | undefined;
  keepsTrying: boolean;
  staggers?: boolean | undefined;
  polledAt?: number | undefined;
  foundSpare?: boolean | undefined;
  nextPollMs?: number | undefined;
  readonly shared?: Pick<LocalLock, 'polling' | 'holders' | 'line'> | undefined;
  readonly turn?: { take(): Promise<boolean>; end(): void };
  isOver(held: readonly (readonly [unknown, LeaseRecord])[]): boolean;
}

export type DeprecatedTake = (waiting: DeprecatedWaiter, local: LocalLock) => Promise<Grant | undefined>;

export async function callDeprecatedTake(
  take: DeprecatedTake,
  waiting: Waiter,
  local: LocalLock,
  staggers: boolean,
): Promise<Grant | undefined> {
  const view: DeprecatedWaiter = {
    stop: waiting.stop,
    get failure() {
      return waiting.failure;
    },
    set failure(failure) {
      waiting.setFailure(failure);
    },
    keepsTrying: false,
    staggers,
    shared: local,
    turn: { take: () => waiting.takePollingSlot(), end: () => waiting.freePollingSlot() },
    leftMs: () => waiting.leftMs(),
    isOver: (held) => waiting.waitOrGiveUp(held).do === 'return',
    ended: (what, reason) => waiting.ended(what, reason),
  };
  const grant = await take(view, local);
  const { polledAt, foundSpare } = view;
  if (grant === undefined || (polledAt === undefined && !foundSpare)) return grant;
  return Object.assign(grant, { poll: { polledAt, foundSpare } });
}
