/** Mutants of the backup thread's write, and of how the holder counts it. */
import { at, type Mutant } from './mutant.js';

const table = at('lib/simulation/election/table.ts');
const writes = at('lib/lease/writes.ts');
const term = at('lib/candidate/term/term.ts');
const CONDITION = 'ofTerm(r, ownership) ? {';
const KEEPS = { scenario: 'a backup keeps the term of a blocked leader' };

export const BACKUP_MUTANTS: readonly Mutant[] = [
  {
    number: 1750,
    name: 'extend without condition',
    breaks: 'S2',
    patches: [table(CONDITION, 'r !== undefined ? {')],
    by: { scenario: 'a backup that arrives after a takeover' },
  },
  {
    number: 1751,
    name: 'extend keeps the heartbeat counter',
    breaks: 'simulated',
    patches: [writes('set: { beat: INCREMENT, renewedAt: at },', 'set: { renewedAt: at },')],
    by: { engine: true },
  },
  {
    number: 1753,
    name: "a backup's heartbeat is taken for a duplicate of the holder's",
    breaks: 'S2',
    patches: [at('lib/lease/outcome.ts')('record.mark === nonces.next ?', 'nonces.known.includes(record.mark) ?')],
    by: { scenario: "a renewal is refused for its backup's counter" },
  },
  {
    number: 1754,
    name: 'extend does not compare the owner token',
    breaks: 'simulated',
    patches: [writes('when: [...ofTerm(ownership), ...WELL_FORMED],', 'when: [...held(ownership), ...WELL_FORMED],')],
    by: { engine: true },
  },
  {
    number: 1755,
    name: "the holder does not learn its backup's counter",
    breaks: 'L4',
    patches: [at('lib/candidate/term/term-writes.ts')('this.#beat = Math.max(this.#beat, record.beat);', '')],
    by: KEEPS,
  },
  {
    number: 1756,
    name: "the holder ignores its backup's heartbeats",
    breaks: 'L4',
    patches: [term('Math.max(ownMs, this.#leftSince(backedUpAt))', 'ownMs')],
    by: KEEPS,
  },
  {
    number: 1757,
    name: "a backup's heartbeat counts from when the holder learns of it",
    breaks: 'S2',
    patches: [term('this.#leftSince(backedUpAt)', 'this.#leftSince(this.#now())')],
    by: { scenario: 'a backup loses the table' },
  },
  {
    number: 1758,
    name: 'a backup outlives its term',
    breaks: 'L1',
    patches: [term('this.#renewalsEnded.onceSet(() => backup.stop());', '')],
    by: { scenario: 'a leader with a backup gives up its term' },
  },
  {
    number: 1759,
    name: 'extend is applied to a term that has ended',
    breaks: 'S2',
    patches: [table(CONDITION, 'r !== undefined && r.term >= ownership.term ? {')],
    by: { scenario: 'backups under random faults' },
  },
];
