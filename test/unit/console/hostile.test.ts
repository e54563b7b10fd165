/**
 * Whatever one candidate writes into its record: the console makes events of it that are short and text alone, or reports that
 * the record cannot be read; and the page, which folds these events, goes on.
 */
import fc from 'fast-check';
import { expect, test } from 'vitest';
import type { ConsoleEvent } from '../../../lib/console/console-events.js';
// @ts-expect-error It is the page's own module, which has no types.
import { nextInLine, officeOf, State } from '../../../lib/console/public/state.js';
import { WatchedElection } from '../../../lib/console/watched-election.js';
import type { Item } from '../../../lib/dynamo/item.js';
import { Election } from '../../../lib/index.js';
import { spoilt, UNSEEN } from '../../support/hostile.js';

const numRuns = Number(process.env.FUZZ_RUNS ?? 300);
const seed = Number(process.env.FUZZ_SEED ?? 20_261_220);
const MOST_CHARACTERS = 10_000;

const good = (): Item => ({
  ...{ term: { N: '7' }, beat: { N: '5' }, holder: { S: 'ada' }, attempt: { S: 'an-attempt' } },
  ...{ leaseMs: { N: '10000' }, renewMs: { N: '3000' }, priority: { N: '0' } },
  ...{ acquiredAt: { N: `${Date.now()}` }, renewedAt: { N: `${Date.now()}` } },
});

/** All that the console says of a record, from its first read to what it makes of that. */
async function eventsOf(item: Item): Promise<ConsoleEvent[]> {
  // In the client's place, because no engine would keep all of this.
  const client = { send: async () => ({ Item: item, Items: [] }) };
  const election = new Election({ name: 'evil', tableName: 'table', client: client as never, id: 'console' });
  const watched = new WatchedElection(election, { oneClock: false });
  const events: ConsoleEvent[] = [];
  await new Promise<void>((seen) => {
    watched.start((event) => {
      events.push(event);
      if (event.is !== 'election') seen(); // that there is one, it says before it has read anything
    });
  });
  await watched.close();
  return events;
}

test(`hostile records, ${numRuns} times from seed ${seed}`, { timeout: 60_000 + 50 * numRuns }, async () => {
  const property = fc.asyncProperty(spoilt(good), async (item) => {
    const events = await eventsOf(item);
    const page = new State();
    for (const event of events) {
      expect(JSON.stringify(event).length).toBeLessThan(MOST_CHARACTERS);
      for (const text of Object.values(event)) if (typeof text === 'string') expect(text).not.toMatch(UNSEEN);
      page.take(event);
    }
    for (const known of page.elections.values()) {
      officeOf(known, Date.now());
      nextInLine(known);
    }
  });
  await fc.assert(property, { numRuns, seed });
});
