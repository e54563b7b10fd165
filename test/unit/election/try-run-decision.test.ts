/** The decision of tryRun() for each kind of record. Wall clocks are only hints here. */
import { describe, expect, test } from 'vitest';
import { labelOf, withSuffix } from '../../../lib/candidate/campaign/owner-token.js';
import { decideTry, type TryCaller, type TryDecision } from '../../../lib/election/try-run/try-run.js';
import type { LeaseRecord } from '../../../lib/lease/record.js';

const NOW = 1_800_000_000_000;
const LEASE = 10_000;
const ME: TryCaller = { id: 'me', build: undefined, relayAfterMs: undefined, reservedMs: undefined, seenBefore: false };
const RELAY: TryCaller = { ...ME, relayAfterMs: 700_000 };
const SCHEDULED: TryCaller = { ...ME, reservedMs: 150_000 };

const held = (parts: Partial<LeaseRecord> = {}): LeaseRecord => ({
  term: 7,
  beat: 3,
  holder: 'other',
  attempt: 'attempt',
  leaseMs: LEASE,
  renewMs: 3_000,
  priority: 0,
  acquiredAt: NOW - 60_000,
  renewedAt: NOW - 1_000,
  ...parts,
});
const vacant = (parts: Partial<LeaseRecord> = {}): LeaseRecord => ({
  ...held({ reason: 'resigned', previous: 'other', vacatedAt: NOW - 500, ...parts }),
  holder: undefined,
});
const CAMPAIGN: TryDecision = { do: 'stand', pauseMs: 0 };
const leave = { do: 'leave', why: expect.any(String) };

describe('a record that is held', () => {
  test.each<[string, LeaseRecord, TryCaller, TryDecision | typeof leave]>([
    ['a fresh lease: gives up, and names the leader', held(), ME, { do: 'leave', why: 'other leads term 7' }],
    ['renewed exactly a lease ago: gives up', held({ renewedAt: NOW - LEASE }), ME, leave],
    ['renewed more than a lease ago: campaigns', held({ renewedAt: NOW - LEASE - 1 }), ME, CAMPAIGN],
    ['renewed slightly in the future: gives up', held({ renewedAt: NOW + LEASE }), ME, leave],
    ['renewed more than a lease in the future: campaigns', held({ renewedAt: NOW + LEASE + 1 }), ME, CAMPAIGN],
    ['an absurd lease is capped at the maximum', held({ leaseMs: 1e12, renewedAt: NOW - 900_001 }), ME, CAMPAIGN],
    ['this version was seen before: campaigns', held(), { ...ME, seenBefore: true }, CAMPAIGN],
    ['its own id, but it is not a relay: gives up', held({ holder: 'me', acquiredAt: 0 }), ME, leave],
    ['a recent earlier process: gives up', held({ holder: 'me', acquiredAt: NOW - 700_999 }), RELAY, leave],
    [
      'an old earlier process: replaces it',
      held({ holder: 'me', acquiredAt: NOW - 701_000 }),
      RELAY,
      { do: 'relay', why: 'relay' },
    ],
    [
      'an earlier process that is old by its own clock, whatever ours says: replaces it',
      held({ holder: 'me', acquiredAt: 1_000, renewedAt: 701_000 }),
      RELAY,
      { do: 'relay', why: 'relay' },
    ],
    [
      'an earlier process whose clock went back: gives up',
      held({ holder: 'me', acquiredAt: NOW + LEASE }),
      RELAY,
      leave,
    ],
    [
      'an earlier process of another build: replaces it',
      held({ holder: 'me', attempt: 'attempt.v1' }),
      { ...RELAY, build: 'v2' },
      { do: 'relay', why: 'newer code' },
    ],
    [
      'an earlier process of the same build: does not replace it',
      held({ holder: 'me', attempt: 'attempt.v2' }),
      { ...RELAY, build: 'v2' },
      leave,
    ],
    ["another candidate's build is ignored", held({ attempt: 'a.v1' }), { ...RELAY, build: 'v2' }, leave],
    ['its own id, but unresponsive: campaigns', held({ holder: 'me', renewedAt: NOW - LEASE - 1 }), RELAY, CAMPAIGN],
  ])('%s', (_title, record, me, verdict) => {
    expect(decideTry(record, NOW, me)).toEqual(verdict);
  });
});

describe('a released lease', () => {
  test.each<[string, LeaseRecord | undefined, TryCaller, TryDecision | typeof leave]>([
    ['no record: campaigns', undefined, ME, CAMPAIGN],
    ['after a long term: campaigns', vacant(), ME, CAMPAIGN],
    ['after an expiry: campaigns', vacant({ reason: 'expired', acquiredAt: NOW - 600 }), ME, CAMPAIGN],
    ['revoked: campaigns, and waits as a standby', vacant({ reason: 'revoked' }), ME, CAMPAIGN],
    ['reserved for another: campaigns, and waits as a standby', vacant({ successor: 'x' }), ME, CAMPAIGN],
    ['reserved for another, with `reservedMs`: gives up', vacant({ successor: 'x' }), SCHEDULED, leave],
    ['for 150 s', vacant({ successor: 'x', vacatedAt: NOW - 150_000 }), SCHEDULED, leave],
    ['but not after `reservedMs`', vacant({ successor: 'x', vacatedAt: NOW - 150_001 }), SCHEDULED, CAMPAIGN],
    [
      'nor if the release is further than that in the future',
      vacant({ successor: 'x', vacatedAt: NOW + 150_001 }),
      SCHEDULED,
      CAMPAIGN,
    ],
    ['reserved for itself: campaigns', vacant({ successor: 'me', acquiredAt: NOW - 600 }), SCHEDULED, CAMPAIGN],
    [
      'after a term shorter than a lease: waits one lease from the release',
      vacant({ acquiredAt: NOW - 2_500 }),
      ME,
      { do: 'stand', pauseMs: LEASE - 500 },
    ],
    [
      'its own resignation: holds off for a lease',
      vacant({ previous: 'me' }),
      ME,
      { do: 'stand', pauseMs: LEASE - 500 },
    ],
    ['its own term, which was lost: campaigns', vacant({ previous: 'me', reason: 'expired' }), ME, CAMPAIGN],
    ['released long ago: campaigns', vacant({ acquiredAt: NOW - 62_000, vacatedAt: NOW - 60_000 }), ME, CAMPAIGN],
    [
      'released in the future: waits at most one lease',
      vacant({ acquiredAt: NOW + 58_000, vacatedAt: NOW + 60_000 }),
      ME,
      { do: 'stand', pauseMs: LEASE },
    ],
    ['without a release time: counts from the last heartbeat', vacant({ vacatedAt: undefined }), ME, CAMPAIGN],
  ])('%s', (_title, record, me, verdict) => {
    expect(decideTry(record, NOW, me)).toEqual(verdict);
  });
});

test('the build can be read back from an owner token', () => {
  expect(labelOf(withSuffix('AbC-_9', 'v2'))).toBe('v2');
  expect(labelOf(withSuffix('AbC-_9', undefined))).toBeUndefined();
});
