/**
 * The watchdog on a real engine. An expiry timer may be early, late, duplicated, forged or stale, and can only trigger
 * a check (hints are harmless).
 */
import { beforeAll, describe, expect, test } from 'vitest';
import { realClock } from '../../../lib/base/clock.js';
import { sealOf } from '../../../lib/election/timers/expiry-timer.js';
import type { LeaseRecord } from '../../../lib/lease/record.js';
import { type DueTimer, handleTimer, parseTimer } from '../../../lib/serverless/watchdog.js';
import { ignoreStalls } from '../../support/ignore-stalls.js';
import { AT, LeaseFixture, ownershipOf, TERM_SETTINGS } from '../../support/lease.js';
import { freshTable, type TestTable } from '../../support/table.js';

ignoreStalls();

const DRIFT = 0.01;
const WHOLE_MS = 10_100;
let table: TestTable;

beforeAll(async () => {
  table = await freshTable();
});

/** An election that `a` leads in term 1, with helpers to renew it and to handle its timers. */
async function led(leaseMs = TERM_SETTINGS.leaseMs) {
  const stage = new LeaseFixture(table);
  const ownership = ownershipOf('a');
  const mark = sealOf('key 0', { term: 1, beat: 0 });
  await stage.store.create({ ownership, mark, declare: { ...TERM_SETTINGS, leaseMs }, at: AT });
  const renew = (beat = 1, key = `key ${beat}`) => {
    const marks = { known: [mark], next: sealOf(key, { term: 1, beat }) };
    return stage.store.renew({ ownership, marks, beat, at: AT });
  };
  const due = (waitedMs = WHOLE_MS, key = 'key 0'): DueTimer => ({
    notice: { election: stage.name, key },
    waitedMs,
  });
  const handle = (notice: DueTimer, clock = realClock) =>
    handleTimer(notice, { store: stage.store, clock, drift: DRIFT });
  return { stage, ownership, mark, renew, due, judge: handle };
}

/** A clock that records each requested wait and completes it at once. */
function instantClock(meanwhile: () => Promise<unknown> = async () => {}) {
  const waits: number[] = [];
  return {
    waits,
    clock: {
      now: realClock.now,
      after: (ms: number, run: () => void) => {
        waits.push(ms);
        void meanwhile().then(run);
        return () => {};
      },
    },
  };
}

describe('a due expiry timer', () => {
  test('expires the lease of a dead leader', async () => {
    const { stage, due, judge: handle } = await led();
    expect(await handle(due())).toBe('expired');
    expect(await stage.store.read()).toMatchObject({
      term: 1,
      beat: 1,
      reason: 'expired',
      previous: 'a',
      transition: 'expired',
    });
    expect((await stage.store.read())?.holder).toBeUndefined();
  });

  // Regression: an expiry whose first reply was lost was reported as a renewal.
  test('is void when it is delivered again', async () => {
    const { due, judge: handle } = await led();
    expect(await handle(due())).toBe('expired');
    expect(await handle(due())).toBe('void');
  });

  test('of an earlier heartbeat is void and writes nothing; only the latest counts', async () => {
    const { stage, renew, due, judge: handle } = await led();
    await renew();
    expect(await handle(due())).toBe('void');
    expect(await stage.store.read()).toMatchObject({ holder: 'a', beat: 1 });
    expect(await handle(due(WHOLE_MS, 'key 1'))).toBe('expired');
  });

  test('is void without a record, and after a resignation', async () => {
    const { stage, ownership, mark, due, judge: handle } = await led();
    await stage.store.resign({ ownership, marks: { known: [mark], next: mark }, beat: 1, at: AT });
    expect(await handle(due())).toBe('void');
    const empty = new LeaseFixture(table);
    expect(await handleTimer(due(), { store: empty.store, clock: realClock, drift: DRIFT })).toBe('void');
  });
});

// Regression: read access to the record and send access to the queue were enough to depose the leader.
describe('a forged notice', () => {
  test.each<[string, (record: LeaseRecord) => string]>([
    ['the write nonce', ({ mark }) => mark!],
    ['the owner token', ({ attempt }) => attempt],
    ['the version', ({ term, beat }) => `${term}.${beat}`],
    ['the key of an earlier timer', () => 'key 0'],
  ])('with %s as its key is void, however long it waited', async (_title, make) => {
    const { stage, renew, due, judge: handle } = await led();
    await renew();
    const record = await stage.store.read();
    expect(await handle(due(1e9, make(record!)))).toBe('void');
    expect(await stage.store.read()).toEqual(record);
  });

  test('does not affect a later term that has the same write nonce', async () => {
    const { stage, due, judge: handle } = await led();
    await table.set(stage.name, 'term', { N: '2' });
    expect(await handle(due())).toBe('void');
  });

  test('does not affect a record without a write nonce', async () => {
    const { stage, due, judge: handle } = await led();
    const { mark, ...item } = (await stage.item())!;
    await table.put(stage.name, item);
    expect(await handle(due())).toBe('void');
  });
});

describe('an early expiry timer', () => {
  // Regression: a timer sent without its delay deposed a live leader, which allowed two leaders.
  test.each([0, WHOLE_MS - 2_001, -5_000])('after %d ms in its queue is discarded', async (waitedMs) => {
    const { stage, due, judge: handle } = await led();
    const { clock, waits } = instantClock();
    expect(await handle(due(waitedMs), clock)).toBe('early');
    expect(waits).toEqual([]);
    expect((await stage.store.read())?.holder).toBe('a');
  });

  // Regression: the delay, which has whole seconds, was taken for the full lease.
  test('by up to 2 s is waited out, allowing for clock drift', async () => {
    const { due, judge: handle } = await led();
    const { clock, waits } = instantClock();
    expect(await handle(due(10_000), clock)).toBe('expired');
    expect(waits[0]).toBeGreaterThan(100);
    expect(waits[0]).toBeLessThan(103);
  });

  test('is measured against the lease in the record, not against its own delay', async () => {
    const { due, judge: handle } = await led(20_000);
    expect(await handle(due())).toBe('early');
  });

  test('leaves the lease alone if a heartbeat arrives during the wait', async () => {
    const { stage, renew, due, judge: handle } = await led();
    const { clock } = instantClock(() => renew());
    expect(await handle(due(10_000), clock)).toBe('renewed');
    expect(await stage.store.read()).toMatchObject({ holder: 'a', beat: 1 });
  });
});

test('an unreadable record is reported as an error', async () => {
  const { stage, due, judge: handle } = await led();
  await table.set(stage.name, 'leaseMs', { S: 'ten' });
  await expect(handle(due())).rejects.toMatchObject({ code: 'MalformedRecord' });
});

describe('parsing a message', () => {
  const TIMES = { SentTimestamp: '1000', ApproximateFirstReceiveTimestamp: '11000' };
  const NOTICE = { election: 'billing', key: 'x' };
  const message = (body: unknown, attributes: object = TIMES) => ({
    messageId: 'm',
    body: typeof body === 'string' ? body : JSON.stringify(body),
    attributes,
  });

  test('returns the timer and its time in the queue', () => {
    expect(parseTimer(message(NOTICE))).toEqual({ notice: NOTICE, waitedMs: 10_000 });
  });

  test.each<[string, unknown, RegExp]>([
    ['no JSON', 'hello', /an expiry timer.*as JSON.*"hello"/],
    ['no object', 'null', /the body is wrong/],
    ['a missing field', { ...NOTICE, election: undefined }, /election is wrong/],
    ['a key that is not a string', { ...NOTICE, key: 3 }, /key is wrong/],
    ['an oversized key', { ...NOTICE, key: 'x'.repeat(1_000) }, /key is wrong/],
    ['no key', { election: 'billing' }, /key is wrong/],
    ['an invalid name', { ...NOTICE, election: 'a#b' }, /election is wrong/],
    ['an unknown field', { ...NOTICE, leaseMs: 1 }, /the body is wrong/],
  ])('%s is refused and quoted', (_title, body, expected) => {
    expect(parseTimer(message(body))).toEqual({ malformed: expect.stringMatching(expected) });
  });

  // Regression: a message without timestamps counted as having waited forever.
  test.each([[{}], [{ SentTimestamp: '1000' }], [{ ...TIMES, SentTimestamp: 'soon' }]])(
    'times %j are refused',
    (times) => {
      expect(parseTimer(message(NOTICE, times))).toEqual({ malformed: expect.stringMatching(/two timestamps/) });
    },
  );
});
