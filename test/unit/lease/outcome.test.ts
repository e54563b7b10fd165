/**
 * The outcome of a holder's write after a lost response, a duplicated request, the end of its term, or a clone's write.
 */
import { describe, expect, test } from 'vitest';
import { endReasonOf, outcomeOfRelease, outcomeOfRenewal, showsOwnAcquisition } from '../../../lib/lease/outcome.js';
import type { LeaseRecord } from '../../../lib/lease/record.js';
import type { Reply } from '../../../lib/lease/store.js';

const me = { term: 4, attempt: 'mine', holder: 'me' };
const record = (change: Partial<LeaseRecord> = {}): LeaseRecord => ({
  ...me,
  beat: 7,
  mark: 'mine-7',
  leaseMs: 10_000,
  renewMs: 3_000,
  priority: 0,
  acquiredAt: 1,
  renewedAt: 2,
  ...change,
});
const refused = (change: Partial<LeaseRecord> = {}): Reply => ({ applied: false, record: record(change) });
const marks = { known: ['mine-6'], next: 'mine-7' };
const isMine = (mark: string | undefined) => mark === undefined || mark.startsWith('mine');
const gone: Reply = { applied: false, record: undefined };
const vacant = (reason: string | undefined, beat = 7) => refused({ holder: undefined, reason, beat });

describe('a renewal with beat 7', () => {
  const fate = (reply: Reply) => outcomeOfRenewal(me, marks, reply, isMine);

  test('that was applied has succeeded', () => {
    expect(fate({ applied: true, record: record() })).toEqual({ is: 'landed', record: record() });
    expect(fate({ applied: true, record: undefined })).toEqual({ is: 'unclear' });
  });

  test('that was delivered twice has succeeded: the record has its nonce', () => {
    expect(fate(refused())).toEqual({ is: 'landed', record: record() });
  });

  test('that finds our term, owner token, id and one of our nonces is never a loss, whatever the beat', () => {
    for (const beat of [6, 7, 8, 900]) {
      for (const mark of ['mine-5', 'mine-9', undefined]) {
        expect(fate(refused({ beat, mark }))).toEqual({ is: 'unclear', record: record({ beat, mark }) });
      }
    }
  });

  test('that finds our term, owner token and id with a foreign nonce ends the term: a clone has renewed', () => {
    expect(fate(refused({ mark: 'theirs' }))).toEqual({ is: 'over', reason: 'cloned' });
  });

  test('whose beat was taken by a revoke ends the term (mutant 35)', () => {
    expect(fate(vacant('revoked'))).toEqual({ is: 'over', reason: 'revoked' });
  });

  test.each(['expired', 'resigned', 'revoked'])('of a term that was %s ends the term', (reason) => {
    expect(fate(vacant(reason, 8))).toEqual({ is: 'over', reason });
  });

  test.each([
    ['a later term', { term: 5, attempt: 'other', holder: 'other' }],
    ['a later term with the same id', { term: 5, attempt: 'other' }],
    ['our term with another owner token', { attempt: 'other' }],
    ['an earlier term, after a restore', { term: 3, attempt: 'older' }],
    ['our owner token in another term', { term: 5 }],
    ['our owner token with another holder', { holder: 'other' }],
    ['a release with an unknown reason', { holder: undefined, reason: 'abdicated' }],
    ['a release without a reason', { holder: undefined, reason: undefined }],
  ])('that finds %s is superseded', (_, change) => {
    expect(fate(refused(change))).toEqual({ is: 'over', reason: 'superseded' });
  });

  test('that finds no record ends the term', () => {
    expect(fate(gone)).toEqual({ is: 'over', reason: 'superseded' });
  });
});

describe('a resignation or a hand-over', () => {
  const fate = (reply: Reply) => outcomeOfRelease(me, reply, isMine);

  test('that was applied has succeeded', () => {
    const vacancy = record({ holder: undefined, reason: 'resigned' });
    expect(fate({ applied: true, record: vacancy })).toEqual({ is: 'landed', record: vacancy });
  });

  test.each([
    ['its own first attempt, a release', { holder: undefined, reason: 'resigned' }],
    ['its own first attempt, a hand-over', { term: 5, attempt: 'challenge', holder: 'newcomer' }],
    ['any later term', { term: 9, attempt: 'other', holder: 'other' }],
    ['an earlier revoke', { holder: undefined, reason: 'revoked' }],
  ])('rejected by %s counts as applied: our term has ended', (_, change) => {
    expect(fate(refused(change))).toEqual({ is: 'landed', record: record(change) });
  });

  test('rejected while we still hold the lease is unknown: an earlier write of ours was slower', () => {
    const challenger = { id: 'x', attempt: 'c', rank: 1, why: '', stands: true };
    for (const change of [{ beat: 12 }, { challenger }]) {
      expect(fate(refused(change))).toEqual({ is: 'unclear', record: record(change) });
    }
  });

  test('rejected because a clone holds the lease ends the term without releasing it', () => {
    expect(fate(refused({ mark: 'theirs' }))).toEqual({ is: 'over', reason: 'cloned' });
  });

  test('that finds no record ends the term', () => {
    expect(fate(gone)).toEqual({ is: 'over', reason: 'superseded' });
  });
});

test('a current term has no end reason', () => {
  expect(endReasonOf(me, record())).toBeUndefined();
});

test.each([
  ['our owner token and id', record(), 'mine', true],
  ['the id alone, as after a restart', record(), 'fresh', false],
  ['the owner token alone, as after a revoke', record({ holder: undefined }), 'mine', false],
  ['our owner token with another holder', record({ holder: 'other' }), 'mine', false],
  ['no record', undefined, 'mine', false],
])('an acquisition is recognised by owner token and holder: %s', (_, shown, attempt, mine) => {
  expect(showsOwnAcquisition(shown, 'me', attempt)).toBe(mine);
});
