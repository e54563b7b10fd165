/** Mutants of hedging, draining, and the memory of writes whose outcome is unknown. */
import { at, type Mutant, seeds } from './mutant.js';

const hedge = at('lib/base/hedge.ts');
const term = at('lib/candidate/term/term.ts');
const renewals = at('lib/candidate/term/renewals.ts');

export const SLOW_MUTANTS: readonly Mutant[] = [
  {
    number: 440,
    name: 'a slow try is abandoned instead of hedged',
    breaks: 'L9',
    patches: [hedge('deadlineMs: 3 * requestTimeoutMs,', 'deadlineMs: requestTimeoutMs / 2,')],
    by: { scenario: 'a table that takes 2 s for every request' },
  },
  {
    number: 441,
    name: 'the late reply to a heartbeat is ignored',
    breaks: 'L9',
    patches: [renewals('if (!abandon.isSet) this.#onResult', 'if (!next.isSet) this.#onResult')],
    by: { scenario: 'a table that takes 2 s for every request' },
  },
  {
    number: 442,
    name: 'a late reply extends the lease from the latest hedge',
    breaks: 'S2',
    patches: [
      renewals(
        '    this.#advanceSchedule();\n',
        '    this.#advanceSchedule();\n    latest = this.context.clock.now();\n',
      ),
      renewals('export class Renewals {', 'let latest: Instant;\nexport class Renewals {'),
      renewals('this.term.landed(outcome.record, sent, leftMs)', 'this.term.landed(outcome.record, latest, leftMs)'),
    ],
    by: { scenario: 'a late reply extends the lease only from its own heartbeat' },
  },
  {
    number: 443,
    name: 'heartbeats stop while the work is still finishing',
    breaks: 'S24',
    patches: [term('    this.#drainingSince = this.#now();\n', '')],
    by: seeds(300),
  },
  {
    number: 444,
    name: 'work that never stops keeps the lease for ever',
    breaks: 'L5',
    patches: [term('>= this.#drainMs)', '>= Number.POSITIVE_INFINITY)')],
    by: { scenario: 'work that never stops after a close' },
  },
  {
    number: 445,
    name: 'a lease that is about to expire is extended for slow work',
    breaks: 'a lost lease was extended',
    patches: [term("next !== 'stopping' || this.#drainingSince === undefined", "next !== 'stopping'")],
    by: { scenario: 'a lease that was about to expire is not extended for slow work' },
  },
  {
    number: 446,
    name: 'the oldest nonces are forgotten although their outcome is unknown',
    breaks: 'L4',
    patches: [at('lib/candidate/term/nonces.ts')('confirmed - MAX_SUPERSEDED', 'this.#sent.length - MAX_SUPERSEDED')],
    by: { scenario: 'a lost reply, followed by hundreds of failed heartbeats' },
  },
  {
    number: 447,
    name: 'a rejected value rejects the earlier proclamations too',
    breaks: "each caller's outcome",
    patches: [
      at('lib/candidate/term/proclamation.ts')(
        'if (index >= 0) this.#pending.splice(index, 1)[0]!.reject(error);',
        'for (const { reject } of this.#pending.splice(0, index + 1)) reject(error);',
      ),
    ],
    by: { scenario: 'a value that DynamoDB rejects, proclaimed after a good one' },
  },
  {
    number: 448,
    name: 'a write is sent after resumed(), under the old id',
    breaks: 'from before resumed()',
    patches: [at('lib/candidate/request.ts')("(kind === 'read' || context.id === id) && ", '')],
    by: { scenario: 'resumed() while an acquisition waits for a reply' },
  },
];
