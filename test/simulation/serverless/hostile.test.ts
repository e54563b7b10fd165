/**
 * Fuzzes records and queue messages. Whatever they contain, only a `TenureError` is thrown, messages are short and leak
 * no secret, and no other election is affected.
 *
 * For a longer run with another seed: `FUZZ_RUNS=100000 TENURE_SEED=1 npx vitest run
 * test/simulation/serverless/hostile.test.ts`.
 */

import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { realClock } from '../../../lib/base/clock.js';
import { isTenureError } from '../../../lib/base/errors.js';
import type { Item } from '../../../lib/dynamo/item.js';
import { sealOf } from '../../../lib/election/timers/expiry-timer.js';
import { parseRecord } from '../../../lib/lease/attributes.js';
import { electionKeys } from '../../../lib/lease/key.js';
import { changeOf, type LeadershipEvent } from '../../../lib/serverless/leadership-event.js';
import { publishBatch } from '../../../lib/serverless/publishing.js';
import { handleTimer, parseTimer } from '../../../lib/serverless/watchdog.js';
import { fuzz } from '../../support/fuzz.js';
import { corrupted, texts, withInvisibleText } from '../../support/hostile.js';

const numRuns = Number(process.env.FUZZ_RUNS ?? 1_000);
const seed = Number(process.env.TENURE_SEED ?? 20_261_218);
const PATIENCE_MS = 60_000 + numRuns * 10;

const AT = 1_800_000_000_000;
const S = (text: string) => ({ S: text });
const N = (number: number) => ({ N: `${number}` });
const GOOD: Item = {
  format: N(1),
  term: N(3),
  beat: N(0),
  holder: S('a'),
  attempt: S('secret-attempt'),
  mark: S(sealOf('secret-key', { term: 3, beat: 0 })),
  leaseMs: N(10_000),
  renewMs: N(3_000),
  priority: N(0),
  acquiredAt: N(AT),
  renewedAt: N(AT),
  transition: S('elected'),
};

const records = corrupted(() => GOOD);
const names = fc.oneof({ arbitrary: fc.constant('billing'), weight: 5 }, texts);

const changed = (name: string, NewImage: Item, OldImage?: Item) => ({
  dynamodb: { Keys: { pk: S(`election#${name}`), sk: S('leader') }, NewImage, OldImage },
});

/** A message about hostile input must fit in a log line and contain no secret. */
function isSafeToLog(text: string): void {
  expect(text.length).toBeLessThan(2_000);
  expect(text).not.toContain('secret-');
}

/** A fake event bus. It accepts one event at a time, which must be JSON of bounded size with a valid date. */
function bus() {
  const taken: LeadershipEvent[] = [];
  const put = async (event: LeadershipEvent) => {
    const isFine = JSON.stringify(event.detail).length < 262_144 && !Number.isNaN(new Date(event.detail.at).getTime());
    if (!isFine || event.type === undefined) throw Object.assign(new Error('invalid'), { name: 'ThrottlingException' });
    taken.push(event);
  };
  const deadLetters: string[] = [];
  const deadLetter = async (_record: unknown, reason: string) => void deadLetters.push(reason);
  return { taken, buried: deadLetters, to: { put, deadLetter, count: () => {}, failed: () => {} } };
}

describe(`hostile input, ${numRuns} times from seed ${seed}`, { timeout: PATIENCE_MS }, () => {
  test('a record is parsed, or refused with a one-line error', async () => {
    const check = (item: Item): boolean => {
      try {
        parseRecord(electionKeys('billing'), item);
        return true;
      } catch (error) {
        if (!isTenureError(error)) throw error;
        isSafeToLog(error.message);
        expect(JSON.stringify(error.details).length).toBeLessThan(20_000);
        expect(JSON.stringify(error.details)).not.toContain('secret-');
        return false;
      }
    };
    await fuzz([records], check, { numRuns, seed, examples: [[withInvisibleText(GOOD)]] });
  });

  test('a change yields valid events or a reason, and the next election is still published', async () => {
    const check = async (name: string, now: Item, was: Item | null): Promise<boolean> => {
      const { taken, buried: deadLetters, to } = bus();
      const victim = changed('victim', GOOD);
      expect(await publishBatch([changed(name, now, was ?? undefined), victim], to)).toBeUndefined();
      expect(taken.at(-1)).toMatchObject({ type: 'Leader Elected', detail: { election: 'victim', holder: 'a' } });
      for (const { detail } of taken) expect(JSON.stringify(detail).length).toBeLessThan(4_096);
      for (const reason of deadLetters) isSafeToLog(reason);
      return taken.length > 1;
    };
    await fuzz([names, records, fc.option(records)], check, {
      numRuns,
      seed,
      examples: [['billing', withInvisibleText(GOOD), null]],
    });
  });

  test('a message is a timer or is refused in one line, and expires nothing without the key', async () => {
    const notices = fc.record(
      { election: names, key: fc.anything(), term: fc.anything(), attempt: texts, more: fc.anything() },
      { requiredKeys: ['election'] },
    );
    const bodies = fc.oneof(texts, notices.map(json), fc.record({ election: names, key: texts }).map(json));
    const times = fc.option(fc.constantFrom('0', '1000', '-1', 'soon', '99999999999'), { nil: undefined });
    const read = async () => parseRecord(electionKeys('billing'), GOOD);
    const expire = () => Promise.reject(new Error('a forged timer expired a lease'));
    const check = async (body: string, sent: string | undefined, received: string | undefined): Promise<boolean> => {
      const attributes = {
        ...(sent !== undefined && { SentTimestamp: sent }),
        ...(received !== undefined && { ApproximateFirstReceiveTimestamp: received }),
      };
      const due = parseTimer({ messageId: 'm', body, attributes });
      if ('malformed' in due) isSafeToLog(due.malformed);
      else expect(await handleTimer(due, { store: { read, expire }, clock: realClock, drift: 0.01 })).toBe('void');
      return !('malformed' in due);
    };
    const forged = json({ election: 'billing', key: 'a-forged-key' });
    await fuzz([bodies, times, times], check, { numRuns, seed, examples: [[forged, '0', '1000']] });
  });
});

function json(value: unknown): string {
  return JSON.stringify(value, (_key, part) => (typeof part === 'bigint' ? `${part}` : part));
}

describe('a poison record goes to the dead-letter queue and blocks nothing', () => {
  test.each<[string, string, Item]>([
    ['a transition named like a method', 'billing', { transition: S('constructor') }],
    ['a time outside the range of dates', 'billing', { acquiredAt: N(8.64e15 + 1) }],
    ['an oversized name of the previous leader', 'billing', { previous: S('p'.repeat(380_000)) }],
    ['an oversized value', 'billing', { value: S('v'.repeat(380_000)) }],
    ['an invalid election name', 'bill#ing', {}],
  ])('%s', async (_title, name, poison) => {
    const { taken, buried: deadLetters, to } = bus();
    const rest = await publishBatch([changed(name, { ...GOOD, ...poison }), changed('victim', GOOD)], to);
    expect([rest, taken.map(({ detail }) => detail.election)]).toEqual([undefined, ['victim']]);
    expect(deadLetters).toHaveLength('transition' in poison ? 0 : 1); // an unknown transition may come from a later release
  });

  test('an event that the bus rejects permanently blocks nothing, even if the dead-letter queue fails too', async () => {
    const { taken, to } = bus();
    const failures: unknown[] = [];
    const put = async (event: LeadershipEvent) => {
      if (event.detail.election === 'billing') throw Object.assign(new Error(), { name: 'MalformedDetail' });
      await to.put(event);
    };
    const deadLetter = () => Promise.reject(new Error('no such queue'));
    const failed = (_what: string, error: unknown) => void failures.push(error);
    const batch = [changed('billing', GOOD), changed('victim', GOOD)];
    expect(await publishBatch(batch, { ...to, put, deadLetter, failed })).toBeUndefined();
    expect([taken.length, failures.length]).toEqual([1, 1]);
  });

  test('a transient failure retries that record and all later ones, in order', async () => {
    const { taken, to } = bus();
    const put = async (event: LeadershipEvent) => {
      if (event.detail.election === 'second') throw Object.assign(new Error(), { name: 'ThrottlingException' });
      await to.put(event);
    };
    const batch = ['first', 'second', 'third'].map((name) => changed(name, GOOD));
    expect(await publishBatch(batch, { ...to, put })).toBe(1);
    expect(taken).toHaveLength(1);
  });

  test('a record with an impossible heartbeat counter yields no event', () => {
    const old = { ...GOOD, term: N(2), beat: { N: '9007199254740991' } };
    const change = changeOf(changed('billing', { ...GOOD, reason: S('expired') }, old));
    expect(change).toEqual({ malformed: expect.stringMatching(/Leader Expired.*beat is wrong/) });
  });
});
