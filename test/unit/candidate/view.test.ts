/** Monotonic observers: the view reports only newer versions, in whatever order replies arrive. */
import * as fc from 'fast-check';
import { beforeEach, describe, expect, test } from 'vitest';
import type { TenureError } from '../../../lib/base/errors.js';
import { withoutSecrets } from '../../../lib/base/redaction.js';
import { Emitter } from '../../../lib/candidate/events.js';
import { type LeaderStatus, leaderStatusOf, sameLeadership } from '../../../lib/candidate/leader-status.js';
import { View } from '../../../lib/candidate/view.js';
import { compareVersions, type LeaseRecord } from '../../../lib/lease/record.js';

let view: View;
let statuses: LeaderStatus[];
let errors: TenureError[];
beforeEach(() => {
  const emitter = new Emitter();
  view = new View('billing', { now: () => ({ mono: 0, wall: 5_000 }), after: () => () => {} }, emitter);
  statuses = [];
  errors = [];
  emitter.on('office', (office) => statuses.push(office));
  emitter.on('error', (error) => errors.push(error));
});

const at = (term: number, beat: number, change: Partial<LeaseRecord> = {}): LeaseRecord => ({
  term,
  beat,
  holder: `leader-${term}`,
  attempt: `attempt-${term}`,
  leaseMs: 10_000,
  renewMs: 3_000,
  priority: 2,
  acquiredAt: 1_000,
  renewedAt: 2_000,
  ...change,
});
const reported = () => statuses.map(({ term, beat, holder }) => [term, beat, holder]);

describe('is reported', () => {
  test('the first read, even if there is no record', () => {
    expect([view.changes, view.latest]).toEqual([0, undefined]);
    view.see(undefined);
    expect(statuses).toEqual([
      expect.objectContaining({ election: 'billing', term: 0, holder: undefined, ageMs: undefined }),
    ]);
    view.see(undefined);
    expect(view.changes).toBe(1);
  });

  test('each change of leader, with its age by the local wall clock', () => {
    view.see(at(1, 0));
    view.see(at(1, 1, { holder: undefined, reason: 'resigned', previous: 'leader-1' }));
    view.see(at(2, 0, { previous: 'leader-1', reason: 'resigned' }));
    expect(reported()).toEqual([
      [1, 0, 'leader-1'],
      [1, 1, undefined],
      [2, 0, 'leader-2'],
    ]);
    expect(statuses[2]).toMatchObject({
      ageMs: 3_000,
      reason: 'resigned',
      previous: 'leader-1',
      leaseMs: 10_000,
      dead: false,
    });
  });

  test('a new value, `dead` or a successor, but not a heartbeat or a challenge', () => {
    const challenger = { id: 'c', attempt: 'y', rank: 3, why: '', stands: true };
    view.see(at(1, 0, { value: { url: 'a' } }));
    view.see(at(1, 1, { value: { url: 'a' } }));
    view.see(at(1, 1, { value: { url: 'a' }, challenger }));
    expect(view.latest?.challenger).toEqual(challenger);
    expect(view.changes).toBe(1);
    view.see(at(1, 2, { value: { url: 'b' } }));
    view.see(at(1, 3, { holder: undefined, reason: 'revoked' }));
    view.see(at(1, 4, { holder: undefined, reason: 'revoked', dead: true }));
    expect(view.changes).toBe(4);
  });

  test('the last of several rapid changes', () => {
    view.see(at(1, 0));
    view.see(at(5, 0));
    expect(reported().map(([term]) => term)).toEqual([1, 5]);
  });
});

describe('ignores older versions', () => {
  test('a late reply', () => {
    view.see(at(3, 2));
    for (const late of [at(3, 1), at(2, 99), undefined]) view.see(late);
    expect([reported(), view.latest?.beat, errors]).toEqual([[[3, 2, 'leader-3']], 2, []]);
    expect([view.isOlder(at(3, 1)), view.isOlder(undefined), view.isOlder(at(3, 2)), view.isOlder(at(3, 3))]).toEqual([
      true,
      true,
      false,
      false,
    ]);
  });

  test('a strong read that was sent before something newer was seen', () => {
    view.see(at(3, 2));
    const mark = view.readToken();
    view.see(at(3, 3)); // the reply of a write overtakes it
    view.see(at(3, 1), mark);
    expect([view.latest?.beat, errors]).toEqual([3, []]);
  });

  test('in any order of arrival', async () => {
    const sightings = fc.array(fc.tuple(fc.integer({ min: 1, max: 5 }), fc.nat(5)), { maxLength: 40 });
    await fc.assert(
      fc.property(sightings, (versions) => {
        const emitter = new Emitter();
        const any = new View('e', { now: () => ({ mono: 0, wall: 0 }), after: () => () => {} }, emitter);
        const emitted: { term: number; beat: number }[] = [];
        emitter.on('office', ({ term, beat }) => emitted.push({ term, beat }));
        for (const [term, beat] of versions) any.see(at(term, beat));
        const newest = versions
          .map(([term, beat]) => ({ term, beat }))
          .sort(compareVersions)
          .at(-1);
        expect(emitted).toEqual(emitted.toSorted(compareVersions));
        expect(emitted.at(-1)?.term).toBe(newest?.term);
        expect(any.latest && { term: any.latest.term, beat: any.latest.beat }).toEqual(newest);
      }),
    );
  });
});

describe('a table that was restored', () => {
  test.each([
    ['to an earlier term', at(2, 7), 'TermFell', 'it is at term 2, beat 7'],
    ['to an earlier beat', at(3, 1), 'TermFell', 'it is at term 3, beat 1'],
    ['to nothing', undefined, 'RecordVanished', 'there is none'],
  ])('%s is an error, and observing continues from there', (_, found, code, words) => {
    view.see(at(3, 2));
    view.see(found, view.readToken());
    expect(errors).toEqual([expect.objectContaining({ code, details: withoutSecrets({ was: at(3, 2), found }) })]);
    expect(errors[0]?.message).toContain(words);
    expect(view.latest).toEqual(found);
    view.see(found, view.readToken());
    expect(errors).toHaveLength(1);
    const next = at(found?.term ?? 1, (found?.beat ?? 0) + 1);
    view.see(next);
    expect(view.latest).toEqual(next);
  });

  test('to the same version with another owner token is reported as a change', () => {
    view.see(at(3, 2));
    view.see(at(3, 2, { attempt: 'again', holder: 'other' }), view.readToken());
    expect(reported().at(-1)).toEqual([3, 2, 'other']);
  });
});

describe('waiting for a change', () => {
  test('ends with the next change, and not with a heartbeat', () => {
    view.see(at(1, 0));
    const { changed } = view;
    view.see(at(1, 1));
    expect([changed.isSet, view.changed]).toEqual([false, changed]);
    view.see(at(2, 0));
    expect(changed.isSet).toBe(true);
    expect(view.changed.isSet).toBe(false); // the next change has not happened
  });
});

test('statuses are compared by the fields that users act on', () => {
  const base = at(1, 0, { value: { a: [1] } });
  expect(sameLeadership(base, { ...at(1, 9, { value: { a: [1] } }), renewedAt: 9 })).toBe(true);
  for (const change of [
    { term: 2 },
    { attempt: 'z' },
    { holder: 'z' },
    { reason: 'z' },
    { dead: true },
    { successor: 'z' },
    { value: 1 },
  ]) {
    expect(sameLeadership(base, { ...base, ...change }), JSON.stringify(change)).toBe(false);
  }
  expect(sameLeadership(undefined, undefined)).toBe(true);
  expect(leaderStatusOf('e', undefined, 1)).toMatchObject({ term: 0, beat: 0, dead: false });
});
