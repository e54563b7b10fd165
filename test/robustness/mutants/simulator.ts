/**
 * Mutants that ordinary faults do not expose. Each needs a rewound table, clocks at the limit of their drift, or the
 * succession checker.
 */
import type { Mutant } from './mutants.js';

const at = (file: string) => (find: string, replace: string) => ({ file, find, replace });
const timing = at('lib/lease/timing.ts');
const bidder = at('lib/candidate/campaign/bidder.ts');
const fence = at('lib/candidate/campaign/fence-raising.ts');
const plan = at('lib/candidate/watch/takeover-plan.ts');
const health = at('lib/candidate/term/health.ts');
const holdOff = at('lib/candidate/campaign/hold-off.ts');
const view = at('lib/candidate/view.ts');

export const BIASED_RUN_MUTANTS: readonly Mutant[] = [
  {
    number: 57,
    name: 'a standby omits its half of the drift margin',
    breaks: 'S2',
    patches: [timing('MAX_LEASE_MS) * (1 + drift);', 'MAX_LEASE_MS);')],
    by: { seeds: 1_000 },
  },
  {
    number: 66,
    name: 'a leader omits its half of the drift margin',
    breaks: 'S2',
    patches: [timing('MAX_LEASE_MS) * (1 - drift);', 'MAX_LEASE_MS);')],
    by: { seeds: 1_000 },
  },
  {
    number: 58,
    name: "an acquisition ignores the fence's term",
    breaks: 'S12',
    patches: [bidder('Math.max(record?.term ?? 0, above) + 1', 'Math.max(record?.term ?? 0, 0 * above) + 1')],
    by: { scenario: 'a fence far ahead of a restored record' },
  },
  {
    number: 59,
    name: 'work begins although the fence was refused',
    breaks: 'to which it never raised the fence',
    patches: [fence("return { is: 'ahead', term: fence.term };", "return { is: 'raised' };")],
    by: { seeds: 3_000 },
  },
  {
    number: 60,
    name: 'a standby keeps counting although its monotonic clock jumped ahead',
    breaks: 'S2',
    patches: [plan("=== 'restart' ? now : since", "=== 'restart' ? since : since")],
    by: { seeds: 1_000 },
  },
  {
    number: 61,
    name: 'a lease reserved for a successor is taken at once',
    breaks: 'took the reserved lease',
    patches: [plan('record.successor === undefined ? 0 :', 'record.successor !== me.id ? 0 :')],
    by: { seeds: 200 },
  },
  {
    number: 62,
    name: 'a candidate that resigned reacquires the lease at once',
    breaks: 'reacquired the lease that it resigned',
    patches: [holdOff('this.#until = this.clock.now().mono +', 'this.#until = 0 *')],
    by: { seeds: 200 },
  },
  {
    number: 63,
    name: 'a candidate challenges although its health check fails',
    breaks: 'sent a challenge although its health check fails',
    patches: [health('if (isFresh) return this.#latest!.healthy;', 'if (isFresh) return true;')],
    by: { seeds: 500 },
  },
  {
    number: 64,
    name: 'a leader goes on although its health check fails',
    breaks: 'went on leading although its health check fails',
    patches: [health('      onFailure();', '      void onFailure;')],
    by: { seeds: 100 },
  },
  {
    number: 65,
    name: 'a rewound table is not reported',
    breaks: 'S8',
    patches: [view('      this.#rewound(was!, record);', '')],
    by: { seeds: 200 },
  },
  {
    number: 67,
    name: 'both clones of a standby start the work of a term',
    breaks: 'began the work of term',
    patches: [
      fence(
        "fence.mark === undefined || nonces.has(fence.mark) ? { is: 'raised', fence }",
        "fence ? { is: 'raised', fence }",
      ),
    ],
    by: { scenario: 'two clones of a standby whose acquisition is in flight' },
  },
  {
    number: 68,
    name: "a heartbeat ignores the record's write nonce",
    breaks: 'the second clone to renew took the term over',
    patches: [
      at('lib/simulation/election/table.ts')(
        'ofTerm(record, ownership) && marks.known.includes(record.mark);',
        'ofTerm(record, ownership) && !!marks;',
      ),
    ],
    by: { scenario: "a leader's clone renews second, with a higher counter" },
  },
];
