/** The guarantees that remain under table rewinds, clock jumps and short outages. */

import { describe, expect, test } from 'vitest';
import { SeededRandom } from '../../../lib/base/seeded-random.js';
import type { Leadership } from '../../../lib/candidate/term/leadership.js';
import type { LeaseRecord } from '../../../lib/lease/record.js';
import { type CandidateHistory, Checker } from '../../../lib/simulation/election/checker.js';
import type { Fault } from '../../../lib/simulation/election/faults.js';
import { observed } from '../../../lib/simulation/election/observed-leadership.js';
import { simulate } from '../../../lib/simulation/election/run.js';
import { Table } from '../../../lib/simulation/election/table.js';
import { SimulatedHost } from '../../../lib/simulation/kernel/machine.js';
import { Scheduler } from '../../../lib/simulation/kernel/scheduler.js';
import { DirectedWorld } from '../../support/simulation/election/directed.js';
import { CALM } from '../../support/simulation/election/scenarios.js';

const LEASE_MS = CALM.leaseMs;

describe('runs with only these faults', () => {
  const kinds: readonly (readonly Fault[])[] = [
    ['table restored'],
    ['record deleted'],
    ['table restored', 'record deleted', 'partition', 'freeze'],
    ['monotonic ahead', 'partition', 'freeze'],
    ['short outage'],
    ['clone'],
    ['clone', 'partition', 'freeze', 'kill', 'reply lost', 'late landing', 'clock drift'],
  ];
  test.each(kinds.map((only) => [only] as const))('%s: no guarantee is violated', async (only) => {
    let struck = 0;
    for (let seed = 1; seed <= 40; seed += 1) {
      const { violations, injected } = await simulate(seed, { only });
      expect(violations, `npm run simulate -- --seeds 1 --from ${seed} --timeline --fault '${only[0]}'`).toEqual([]);
      struck += injected[only[0]!] ?? 0;
    }
    expect(struck).toBeGreaterThan(40);
  });
});

/** A checker that is fed events directly, without candidates. */
function staged(faults: Partial<Record<Fault, number>> = {}) {
  const world = new Scheduler(new SeededRandom(1));
  const checker = new Checker(world, { ...CALM, faults: { ...CALM.faults, ...faults } }, () => {});
  const table = new Table(world, (was, is) => checker.changed(was, is));
  const records = (record: Partial<LeaseRecord>) => table.update((r) => ({ ...r!, ...record }));
  const pass = (ms: number) => world.runUntil(world.now + ms, () => {});
  return { world, checker, table, records, pass };
}

const TERM: LeaseRecord = {
  term: 1,
  beat: 0,
  holder: 'a',
  attempt: 'of a',
  leaseMs: LEASE_MS,
  renewMs: LEASE_MS / 4,
  priority: 0,
  acquiredAt: 1,
  renewedAt: 1,
};

/** A leadership that never ends, as a buggy election would produce. */
function leads(world: Scheduler, { holder = 'nobody', term, attempt }: LeaseRecord) {
  const check = () => ({ ConditionCheck: { ExpressionAttributeValues: { ':attempt': attempt } } });
  const leadership = {
    id: holder,
    term,
    signal: new AbortController().signal,
    remainingMs: () => 1,
    assertHeld: () => {},
    fence: { check },
  };
  return observed(new SimulatedHost(world, 1, 0), leadership as unknown as Leadership, 10_000);
}

const history = (id: string): CandidateHistory => ({
  id,
  lead: undefined,
  observed: { term: 0, beat: 0 },
  rewindReported: false,
});

describe('a leader from before a rewind', () => {
  async function overlapped(afterMs: number): Promise<readonly string[]> {
    const { world, checker, table, records, pass } = staged();
    records(TERM);
    table.raise({ term: 1, attempt: 'of a', mark: 'm' });
    const a = leads(world, TERM);
    checker.led(a, table);
    const was = table.record;
    table.deleteRecord();
    checker.rewound(was, table, false);
    const second = { ...TERM, term: 2, holder: 'b', attempt: 'of b' };
    records(second);
    table.raise({ term: 2, attempt: 'of b', mark: 'm' });
    checker.led(leads(world, second), table);
    await pass(afterMs);
    checker.check(table);
    return checker.violations;
  }

  test('may overlap a later one for one lease', async () => {
    expect(await overlapped(LEASE_MS - 1)).toEqual([]);
  });

  test('and no longer', async () => {
    const violations = await overlapped(LEASE_MS + 1);
    expect(violations.join()).toMatch(/S1: .*at once/);
    expect(violations.join()).toMatch(/S2: a leads term 1, but the record has term 2 and holder b/);
  });
});

describe('a save after the fence was restored from checkpoint 2 to 1', () => {
  /** Term 1 has saved 1 and 2, and term 2 has saved 3. The nonce of a write is its name. */
  async function restored() {
    const on = new DirectedWorld();
    const { table, checker } = on;
    const { store } = on.node('a');
    const applies = async (sent: Promise<{ applied: boolean }>) => {
      await on.pass(LEASE_MS);
      expect((await sent).applied).toBe(true);
    };
    const raise = (term: number) => applies(store.raise({ term, attempt: 'of a', mark: `raise ${term}` }));
    const save = (term: number, value: number, seen: string) =>
      applies(
        store.saveCheckpoint({ term, attempt: 'of a', seen, mark: `save ${value}`, change: { json: `${value}` } }),
      );
    await raise(1);
    await save(1, 1, 'raise 1');
    table.update(() => TERM); // the backup
    await save(1, 2, 'save 1');
    await raise(2);
    await save(2, 3, 'raise 2');
    table.restore(1, true);
    checker.rewound(TERM, table, true);
    return { raise, save, found: () => checker.violations.map((violation) => violation.replace(/^at .* ms: /, '')) };
  }

  test('may continue the checkpoint that a duplicated raise found the first time', async () => {
    const { raise, save, found } = await restored();
    await raise(2);
    await save(2, 3, 'raise 2');
    await save(2, 4, 'save 3');
    expect(found()).toEqual([]);
  });

  test('but no other', async () => {
    const { raise, save, found } = await restored();
    await raise(2);
    await save(2, 4, 'raise 2');
    expect(found()).toEqual(['S27: term 2 saved 4 over 1']);
  });

  test('and only once', async () => {
    const { raise, save, found } = await restored();
    await raise(2);
    await save(2, 3, 'raise 2');
    await save(2, 3, 'save 3');
    expect(found()).toEqual(['S27: term 2 saved 3 over 3']);
  });

  test('must continue the restored checkpoint in the restored term, and in a new one', async () => {
    const { raise, save, found } = await restored();
    await raise(3);
    await save(3, 3, 'raise 3');
    const other = await restored();
    await other.save(1, 3, 'save 1');
    expect([...other.found(), ...found()]).toEqual(['S27: term 1 saved 3 over 1', 'S27: term 3 saved 3 over 1']);
  });
});

test('two leaders of the same epoch are never excused', async () => {
  const { world, checker, table, records } = staged();
  table.deleteRecord();
  checker.rewound(undefined, table, false);
  for (const record of [TERM, { ...TERM, term: 2, holder: 'b', attempt: 'of b' }]) {
    records(record);
    table.raise({ term: record.term, attempt: record.attempt, mark: 'm' });
    checker.led(leads(world, record), table);
  }
  checker.check(table);
  expect(checker.violations.join()).toMatch(/S1: .*at once/);
});

test('work may start only in a term whose fence was raised with its own owner token', () => {
  const { world, checker, table, records } = staged();
  records(TERM);
  table.raise({ term: 1, attempt: 'of another', mark: 'm' });
  checker.led(leads(world, TERM), table);
  expect(checker.violations.join()).toMatch(/a began the work of term 1, to which it never raised the fence/);
});

test('reporting a rewind that did not happen is a violation', () => {
  const { checker } = staged();
  checker.rewindReported(history('a'), 'TermFell');
  expect(checker.violations.join()).toMatch(/S8: a reported TermFell, but the table never went back/);
});

test('a rewind that nobody reports is a violation, where nothing else happens', async () => {
  const { checker, table, records, pass } = staged({ 'record deleted': 1 });
  records(TERM);
  await pass(2 * LEASE_MS);
  const was = table.record;
  table.deleteRecord();
  checker.rewound(was, table, false);
  await pass(3 * LEASE_MS);
  checker.end();
  expect(checker.violations.join()).toMatch(/S8: nobody reported that the table had gone back at 20000.0 ms/);
});

test('an observer may go back only after it has reported a rewind', () => {
  const { checker, table } = staged();
  const node = history('a');
  checker.observed(node, { term: 5, beat: 1 });
  checker.rewound(TERM, table, false);
  checker.rewindReported(node, 'TermFell');
  checker.observed(node, { term: 4, beat: 1 });
  expect(checker.violations).toEqual([]);
  checker.observed(node, { term: 3, beat: 1 });
  expect(checker.violations.join()).toMatch(/S8: a observed 3.1 after 4.1/);
});

test('a term that is lost to a short outage is a violation, and one that is lost to another fault is not', () => {
  const lost = { term: 1, id: 'a', reason: 'expired' };
  for (const [faults, found] of [
    [{ 'short outage': 1 }, 1],
    [{ 'short outage': 1, kill: 1 }, 0],
  ] as const) {
    const { checker, table } = staged(faults);
    checker.lost({ ...history('a'), lead: 'elected' }, lost, table);
    expect(checker.violations.length).toBe(found);
  }
});

test('a table that is restored goes back by that many writes, with its fence or without', () => {
  for (const withFence of [true, false]) {
    const { table, records } = staged();
    records(TERM);
    table.raise({ term: 1, attempt: 'of a', mark: 'm' });
    for (const beat of [1, 2, 3]) records({ beat });
    table.updateFence(() => ({ term: 2, attempt: 'of b' }));
    records({ term: 2, attempt: 'of b', beat: 0 });
    records({ beat: 1 });
    table.restore(4, withFence);
    expect(table.record).toMatchObject({ term: 1, beat: 1 });
    expect(table.fence?.term).toBe(withFence ? 1 : 2);
    expect(table.restorable).toBe(2);
  }
});
