/** The watchdog on a real engine: a notice may be early, late, doubled, forged or old, and can only cause a check (S11). */
import { beforeAll, describe, expect, test, vi } from 'vitest';
import { realClock } from '../../../lib/base/clock.js';
import { sealOf } from '../../../lib/election/timers/expiry-timer.js';
import type { LeaseRecord } from '../../../lib/lease/record.js';
import { type DueNotice, heed, parseNotice } from '../../../lib/serverless/watchdog.js';
import { AT, DECLARED, officeOf, Stage } from '../../support/lease.js';
import { freshTable, type TestTable } from '../../support/table.js';

const DRIFT = 0.01;
const WHOLE_MS = 10_100;
let table: TestTable;

beforeAll(async () => {
  table = await freshTable();
});

/** An election that `a` leads in term 1, at beat 0; how it renews, and how its notices are handled. */
async function led(leaseMs = DECLARED.leaseMs) {
  const stage = new Stage(table);
  const office = officeOf('a');
  const mark = sealOf('key 0', { term: 1, beat: 0 });
  await stage.store.create({ office, mark, declare: { ...DECLARED, leaseMs }, at: AT });
  const renew = (beat = 1, key = `key ${beat}`) => {
    const marks = { known: [mark], next: sealOf(key, { term: 1, beat }) };
    return stage.store.renew({ office, marks, beat, at: AT });
  };
  const due = (waitedMs = WHOLE_MS, key: string | undefined = 'key 0'): DueNotice => ({
    notice: { election: stage.name, key },
    waitedMs,
  });
  const judge = (notice: DueNotice, clock = realClock) => heed(notice, { store: stage.store, clock, drift: DRIFT });
  return { stage, office, mark, renew, due, judge };
}

/** A clock that notes what it is asked to wait for, and lets it pass at once. */
function patientClock(meanwhile: () => Promise<unknown> = async () => {}) {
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

describe('a notice that is due', () => {
  test('expires the lease of a leader that has died', async () => {
    const { stage, due, judge } = await led();
    expect(await judge(due())).toBe('expired');
    expect(await stage.store.read()).toMatchObject({
      term: 1,
      beat: 1,
      reason: 'expired',
      previous: 'a',
      transition: 'expired',
    });
    expect((await stage.store.read())?.holder).toBeUndefined();
  });

  // Caught: an expiry whose first answer was lost counts as a leader that lives.
  test('doubled, the second is void', async () => {
    const { due, judge } = await led();
    expect(await judge(due())).toBe('expired');
    expect(await judge(due())).toBe('void');
  });

  test('of an earlier heartbeat is void, and writes nothing; that of the last one counts', async () => {
    const { stage, renew, due, judge } = await led();
    await renew();
    expect(await judge(due())).toBe('void');
    expect(await stage.store.read()).toMatchObject({ holder: 'a', beat: 1 });
    expect(await judge(due(WHOLE_MS, 'key 1'))).toBe('expired');
  });

  test('is void where there is no record, and after a resignation', async () => {
    const { stage, office, mark, due, judge } = await led();
    await stage.store.resign({ office, marks: { known: [mark], next: mark }, beat: 1, at: AT });
    expect(await judge(due())).toBe('void');
    const empty = new Stage(table);
    expect(await heed(due(), { store: empty.store, clock: realClock, drift: DRIFT })).toBe('void');
  });
});

// Caught: with the right to read the record and to write to the queue alone, a stranger deposed the leader.
describe('a forged notice', () => {
  test.each<[string, (record: LeaseRecord) => string]>([
    ['the mark', ({ mark }) => mark!],
    ['the attempt', ({ attempt }) => attempt],
    ['the version', ({ term, beat }) => `${term}.${beat}`],
    ['the key of an earlier notice', () => 'key 0'],
  ])('with %s for a key is void, however long it waited', async (_title, make) => {
    const { stage, renew, due, judge } = await led();
    await renew();
    const record = await stage.store.read();
    expect(await judge(due(1e9, make(record!)))).toBe('void');
    expect(await stage.store.read()).toEqual(record);
  });

  test('without a key, as an older version of tenure writes them, is discarded, and costs no read', async () => {
    const { stage, due, judge } = await led();
    const store = { read: vi.fn(), expire: vi.fn() };
    const { notice } = due();
    const unproved = { notice: { election: notice.election }, waitedMs: 1e9 };
    expect(await heed(unproved, { store, clock: realClock, drift: DRIFT })).toBe('void');
    expect(store.read).not.toHaveBeenCalled();
    expect(await judge(unproved)).toBe('void');
    expect((await stage.store.read())?.holder).toBe('a');
  });

  // Such a version leaves the mark of the leader before in the record.
  test('or an old one, does not touch the leader of an older version of tenure', async () => {
    const { stage, due, judge } = await led();
    await table.set(stage.name, 'term', { N: '2' });
    expect(await judge(due())).toBe('void');
  });

  test('does not touch a record without a mark', async () => {
    const { stage, due, judge } = await led();
    const { mark, ...item } = (await stage.item())!;
    await table.put(stage.name, item);
    expect(await judge(due())).toBe('void');
  });
});

describe('a notice that is early', () => {
  // Caught: a notice sent without its delay deposes a leader that lives (two leaders).
  test.each([0, WHOLE_MS - 2_001, -5_000])('after %d ms in its queue is discarded', async (waitedMs) => {
    const { stage, due, judge } = await led();
    const { clock, waits } = patientClock();
    expect(await judge(due(waitedMs), clock)).toBe('early');
    expect(waits).toEqual([]);
    expect((await stage.store.read())?.holder).toBe('a');
  });

  // Caught: the whole seconds of the delay taken for the whole of the lease.
  test('by up to 2 s, the rest is waited out, with the drift of its own clock', async () => {
    const { due, judge } = await led();
    const { clock, waits } = patientClock();
    expect(await judge(due(10_000), clock)).toBe('expired');
    expect(waits[0]).toBeGreaterThan(100);
    expect(waits[0]).toBeLessThan(103);
  });

  test("the record's lease counts, not the one that the notice was delayed for", async () => {
    const { due, judge } = await led(20_000);
    expect(await judge(due())).toBe('early');
  });

  test('a heartbeat that lands while the rest is waited out keeps the lease', async () => {
    const { stage, renew, due, judge } = await led();
    const { clock } = patientClock(() => renew());
    expect(await judge(due(10_000), clock)).toBe('renewed');
    expect(await stage.store.read()).toMatchObject({ holder: 'a', beat: 1 });
  });
});

test('a record that cannot be read is an error that says so', async () => {
  const { stage, due, judge } = await led();
  await table.set(stage.name, 'leaseMs', { S: 'ten' });
  await expect(judge(due())).rejects.toMatchObject({ code: 'MalformedRecord' });
});

describe('reading a message', () => {
  const TIMES = { SentTimestamp: '1000', ApproximateFirstReceiveTimestamp: '11000' };
  const NOTICE = { election: 'billing', key: 'x' };
  const OLDER = { election: 'billing', term: 3, beat: 0, attempt: 'x' };
  const message = (body: unknown, attributes: object = TIMES) => ({
    messageId: 'm',
    body: typeof body === 'string' ? body : JSON.stringify(body),
    attributes,
  });

  test('the notice, and how long the queue held it', () => {
    expect(parseNotice(message(NOTICE))).toEqual({ notice: NOTICE, waitedMs: 10_000 });
  });

  test('what an older version of tenure wrote is a notice without a key', () => {
    expect(parseNotice(message(OLDER))).toEqual({ notice: { election: 'billing' }, waitedMs: 10_000 });
  });

  test.each<[string, unknown, RegExp]>([
    ['no JSON', 'hello', /a notice.*as JSON.*"hello"/],
    ['no object', 'null', /the whole is wrong/],
    ['a missing field', { ...NOTICE, election: undefined }, /election is wrong/],
    ['a key that is no text', { ...NOTICE, key: 3 }, /key is wrong/],
    ['an endless key', { ...NOTICE, key: 'x'.repeat(1_000) }, /key is wrong/],
    ['a term that is no number', { ...OLDER, term: '3' }, /term is wrong/],
    ['a name that is not one', { ...NOTICE, election: 'a#b' }, /election is wrong/],
    ['a field that nobody knows', { ...NOTICE, leaseMs: 1 }, /the whole is wrong/],
  ])('%s is refused, and shown', (_title, body, expected) => {
    expect(parseNotice(message(body))).toEqual({ malformed: expect.stringMatching(expected) });
  });

  // Caught: a message without its times counts as one that has waited for ever.
  test.each([[{}], [{ SentTimestamp: '1000' }], [{ ...TIMES, SentTimestamp: 'soon' }]])(
    'times %j are refused',
    (times) => {
      expect(parseNotice(message(NOTICE, times))).toEqual({ malformed: expect.stringMatching(/two times/) });
    },
  );
});
