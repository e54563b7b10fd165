/**
 * For any lease record, the console emits short events or reports the record as unreadable, and the page shows those
 * events as plain text.
 */
import { afterEach, expect, test, vi } from 'vitest';
import type { ConsoleEvent } from '../../../lib/console/console-events.js';
// @ts-expect-error It is the page's own module, which has no types.
import { leadershipOf, nextInLine, State } from '../../../lib/console/public/state.js';
// @ts-expect-error It is the page's own module, which has no types.
import { showLeadership, showLog } from '../../../lib/console/public/view.js';
import { WatchedElection } from '../../../lib/console/watched-election.js';
import type { Item } from '../../../lib/dynamo/item.js';
import { Election } from '../../../lib/index.js';
import { fuzz } from '../../support/fuzz.js';
import { corrupted, INVISIBLE, withInvisibleText } from '../../support/hostile.js';

const numRuns = Number(process.env.FUZZ_RUNS ?? 300);
const seed = Number(process.env.TENURE_SEED ?? 20_261_220);
const MAX_CHARACTERS = 10_000;

const good = (): Item => ({
  ...{ format: { N: '1' }, term: { N: '7' }, beat: { N: '5' }, holder: { S: 'ada' }, attempt: { S: 'an-attempt' } },
  ...{ leaseMs: { N: '10000' }, renewMs: { N: '3000' }, priority: { N: '0' } },
  ...{ acquiredAt: { N: `${Date.now()}` }, renewedAt: { N: `${Date.now()}` } },
});

/** Returns the events that the console emits after reading a record. */
async function eventsOf(item: Item): Promise<ConsoleEvent[]> {
  // A fake client, because an engine would reject some of these items.
  const client = { send: async () => ({ Item: item, Items: [] }) };
  const election = new Election({ name: 'evil', tableName: 'table', client: client as never, id: 'console' });
  const watched = new WatchedElection(election, { oneClock: false });
  const events: ConsoleEvent[] = [];
  await new Promise<void>((seen) => {
    watched.start((event) => {
      events.push(event);
      if (event.is !== 'election') seen(); // The election is announced before the first read.
    });
  });
  await watched.close();
  return events;
}

/** Replaces `document` with the little that the headline and the log need. @returns all text that they write to it */
function recordPageText(): string[] {
  const texts: string[] = [];
  const add = (...parts: unknown[]): void => void texts.push(...parts.filter((part) => typeof part === 'string'));
  const node = (): object => ({
    ...{ dataset: {}, children: [], append: add, prepend: add, replaceChildren: add, toggleAttribute: () => {} },
    set textContent(text: string) {
      add(text);
    },
  });
  vi.stubGlobal('document', {
    getElementById: node,
    createElement: node,
    set title(text: string) {
      add(text);
    },
  });
  return texts;
}

afterEach(() => vi.unstubAllGlobals());

test(`hostile records, ${numRuns} times from seed ${seed}`, { timeout: 60_000 + 50 * numRuns }, async () => {
  const check = async (item: Item): Promise<boolean> => {
    const shown = recordPageText();
    const events = await eventsOf(item);
    const page = new State();
    for (const event of events) {
      expect(JSON.stringify(event).length).toBeLessThan(MAX_CHARACTERS);
      page.apply(event);
    }
    for (const known of page.elections.values()) {
      leadershipOf(known, Date.now());
      nextInLine(known);
      showLeadership(known, Date.now());
      showLog(known);
    }
    expect(shown).not.toEqual([]);
    for (const text of shown) expect(text).not.toMatch(INVISIBLE);
    return events.some(({ is }) => is === 'term' || is === 'vacancy');
  };
  await fuzz([corrupted(good)], check, { numRuns, seed, examples: [[withInvisibleText(good())]] });
});
