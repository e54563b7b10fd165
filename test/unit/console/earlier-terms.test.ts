/** Earlier terms on the page, whenever they arrive. */
import { expect, test } from 'vitest';
import { type LeaderStatus, leaderStatusOf } from '../../../lib/candidate/leader-status.js';
import type { ConsoleEvent } from '../../../lib/console/console-events.js';
import { earlierEvents } from '../../../lib/console/earlier-terms.js';
import { EventHistory } from '../../../lib/console/event-history.js';
// @ts-expect-error It is the page's own module, which has no types.
import { lanesOf } from '../../../lib/console/public/lane-marks.js';
// @ts-expect-error It is the page's own module, which has no types.
import { ledUntil, State } from '../../../lib/console/public/state.js';

const NOW = 100_000_000;
const election = 'billing';

/** Term n starts at minute n. Its last heartbeat is 45 s later, so its lease expires 5 s before the next term. */
const version = (term: number, beat: number): LeaderStatus => ({
  ...leaderStatusOf(election, undefined, 0),
  ...{ term, beat, holder: `host-${term}`, leaseMs: 10_000 },
  ...{ acquiredAt: term * 60_000, renewedAt: term * 60_000 + beat * 3_000 },
  ...(term > 1 && { previous: `host-${term - 1}`, reason: 'expired' }),
});
const versionsTo = (last: number): LeaderStatus[] =>
  Array.from({ length: last }, (_, n) => [version(n + 1, 0), version(n + 1, 15)]).flat();

const live = (term: number): ConsoleEvent => ({
  ...{ is: 'term', election, at: term * 60_000, term, holder: `host-${term}`, leaseMs: 10_000 },
  text: `host-${term} leads term ${term}`,
});
const history = (versions: LeaderStatus[], first: LeaderStatus): ConsoleEvent => ({
  ...{ is: 'history', election, at: NOW },
  events: earlierEvents(versions, first, NOW),
});

function pageOf(...events: ConsoleEvent[]) {
  const state = new State();
  for (const event of events) state.apply(event);
  return state.elections.get(election);
}

test('each term appears once and in order, even if the history overlaps the live events or arrives first', () => {
  const earlier = history(versionsTo(4).reverse(), version(3, 5));
  for (const page of [pageOf(live(3), live(4), earlier), pageOf(earlier, live(3), live(4))]) {
    expect(page.terms).toMatchObject([
      { term: 1, endedAt: 115_000 },
      { term: 2, endedAt: 175_000 },
      { term: 3 },
      { term: 4 },
    ]);
    expect(ledUntil(page.terms[0]), 'the outage on the timeline').toBe(105_000);
    expect(page.log).toMatchObject([{ term: 4 }, { term: 3 }, { term: 2 }, { term: 1 }]);
    expect(page.transitions).toMatchObject([
      { term: 2, how: 'failover', leaderlessMs: 15_000 },
      { term: 3, how: 'failover', leaderlessMs: 15_000 },
    ]);
  }
});

test('only the last 50 terms are shown, and former leaders never displace the leader from the timeline', () => {
  const page = pageOf(live(200), history(versionsTo(200), version(200, 0)));
  expect(page.terms).toHaveLength(50);
  const lanes = (from: number) => lanesOf(page, from).map(({ id }: { id: string }) => id);
  expect(lanes(199 * 60_000)).toEqual(['host-199', 'host-200']);
  expect(lanes(0).slice(-2)).toEqual(['host-199', 'host-200']);
});

test('a time in the future is shown as the present', () => {
  const events = earlierEvents([{ ...version(1, 0), acquiredAt: Number.MAX_SAFE_INTEGER }], version(2, 0), NOW);
  expect(events).toMatchObject([{ is: 'term', at: NOW }]);
});

test('a page that opens much later still gets the earlier terms', () => {
  const retained = new EventHistory(2);
  const earlier = history(versionsTo(50), version(50, 0));
  for (const event of [live(50), earlier, live(51), live(52)]) retained.add(event);
  expect(retained.all().map(({ event }) => event)).toContain(earlier);
});
