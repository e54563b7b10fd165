/** Each check of the lease API in `npm run e2e -- --aws` fails for a planted fault. */
import { expect } from 'vitest';
import { ELECTION } from '../../e2e/aws/scenarios/lease-api.js';
import { type ApiFault, checkApi } from '../../support/account-run/faulty-api.js';
import { test } from '../../support/virtual-scene.js';

const LEADER = `/elections/${ELECTION}/leader`;

/** A route that answers without the table. */
const answers = (route: string, status: number, body = {}): ApiFault => ({
  routes: { [route]: () => ({ status, body }) },
});

const withKey = (keyOf: (id: unknown) => unknown): ApiFault => ({
  routes: { 'invoices/acquire': (body, serve) => serve({ ...body, key: keyOf(body.id) }) },
});

/** It takes every lease for expired when this candidate asks. */
const impatientFor = (id: string): ApiFault => ({
  routes: {
    async acquire(body, serve) {
      const { version } = (await serve(undefined, LEADER)).body;
      return serve(body.id === id ? { ...body, seen: { version, unchangedMs: 60_000 } } : body);
    },
  },
});

/** Each with the checks that it must fail. */
const FAULTS: [string, ApiFault, ...string[]][] = [
  ['a wrong address', { url: 'https://api.invalid/' }, 'its URL has the shape of a function URL'],
  ['a public URL', { admits: ['worker', 'nobody'] }, 'an unsigned request is refused'],
  ['unverified signatures', { admits: ['worker', 'forger'] }, 'a request that is signed with another key is refused'],
  ['a grant for every role', { admits: ['worker', 'other'] }, 'a role that was not granted it is refused'],
  ['a missing grant', { admits: [] }, 'a role that was granted it is answered'],
  ['serving every election', answers('another/leader', 200), 'an election that is not served is not found'],
  ['a role that may not write', answers('acquire', 500), 'acquire: a leads', 'HTTP lock: a takes a key and renews it'],
  ['a second leader', impatientFor('b'), 'b learns which candidate holds it'],
  [
    'failing heartbeats',
    answers('heartbeat', 500),
    'heartbeat: a leads, and learns for how long',
    'b sends a heartbeat, and then no more',
  ],
  [
    'heartbeats that write nothing',
    answers('heartbeat', 200, { holdMs: 9_900, yields: false }),
    'the heartbeat is stored',
    'a late heartbeat of a extends nothing',
  ],
  ['a stale read', answers(LEADER, 200, { term: 0 }), 'leader: a, in term 1'],
  ['a fence that refuses all', answers('check', 409), 'fence check: a write of term 1 may go'],
  [
    'a fence that passes all',
    answers('check', 200, { passes: true }),
    'fence check: a write of term 1 may not go any more',
  ],
  [
    'a release that writes nothing',
    answers('resign', 200, { released: true }),
    'resign: the lease is released',
    'b leads at once',
    'HTTP lock: after the release, b takes the key with a higher token',
  ],
  [
    'a poll that does not wait',
    { routes: { acquire: (body, serve) => serve({ ...body, waitMs: 0 }) } },
    'c takes over from a dead leader, in a long poll',
  ],
  ['an early takeover', impatientFor('c'), 'it does not lead before that lease has run out'],
  ['a lock for each caller', withKey((id) => id), 'HTTP lock: b is refused that key'],
  ['one lock for all keys', withKey(() => undefined), 'HTTP lock: another key is free'],
  [
    'a holder that may not use its fence',
    { transact: () => Promise.reject(new Error('AccessDeniedException')) },
    "HTTP lock: the holder's fence passes in a transaction",
  ],
  ['a fence without a condition', { transact: async () => {} }, 'HTTP lock: the earlier fence cancels a transaction'],
];

test('a healthy API passes every check, and each check has a fault', async ({ scene }) => {
  const lines = await checkApi(scene.table, {});
  expect(lines.filter(({ outcome }) => outcome !== 'passed')).toEqual([]);
  expect(lines.map(({ what }) => what).sort()).toEqual(FAULTS.flatMap(([, , ...checks]) => checks).sort());
});

test.for(FAULTS)('the checks notice %s', async ([, fault, ...checks], { scene }) => {
  const failed = (await checkApi(scene.table, fault)).filter(({ outcome }) => outcome === 'failed');
  expect(failed.map(({ what }) => what)).toEqual(expect.arrayContaining(checks));
});
