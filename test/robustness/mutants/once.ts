/** Mutants of a `Once`: one for each condition of its writes, and for each rule that decides a call. */
import { at, type Mutant } from './mutant.js';

const writes = at('lib/recipes/once/writes.ts');
const start = at('lib/recipes/once/start.ts');
const perform = at('lib/recipes/once/perform.ts');

const contract = (test: string) => ({ file: 'test/contract/recipes/once.test.ts', test });
const rule = (test: string) => ({ file: 'test/unit/recipes/once.test.ts', test });
const WORLD = { file: 'test/simulation/recipes/once-world.test.ts', test: 'no fault repeats an effect' };

export const ONCE_MUTANTS: readonly Mutant[] = [
  {
    number: 2110,
    name: 'a start has no condition',
    breaks: 'the effect happened twice',
    patches: [
      writes("return { when, set: { ...set, state: 'started'", "return { when: [], set: { ...set, state: 'started'"),
    ],
    by: WORLD,
  },
  {
    number: 2111,
    name: 'an end does not compare the term',
    breaks: 'only the runner ends its try',
    patches: [writes("is('term', write.ownership.term), ", '')],
    by: contract('an end needs its term'),
  },
  {
    number: 2112,
    name: 'an end does not compare the owner token',
    breaks: 'only the runner ends its try',
    patches: [writes("is('attempt', write.ownership.attempt), ", '')],
    by: contract('an end needs its owner token'),
  },
  {
    number: 2113,
    name: 'a try can end twice',
    breaks: 'a result is final',
    patches: [writes(", is('state', 'started')]", ']')],
    by: contract('an end passes after an expiry'),
  },
  {
    number: 2114,
    name: 'an end keeps the version, so that a start can follow a late result',
    breaks: 'a result is final',
    patches: [writes('beat: INCREMENT, ', '')],
    by: contract('an end passes after an expiry'),
  },
  {
    number: 2115,
    name: 'a replacement has no condition',
    breaks: 'a replacement is conditional',
    patches: [
      writes('return { when, set: { ...set, holder: undefined', 'return { when: [], set: { ...set, holder: undefined'),
    ],
    by: contract('a replacement needs the version'),
  },
  {
    number: 2116,
    name: 'another input gets the result',
    breaks: 'the result is of another input',
    patches: [at('lib/recipes/once/caller.ts')('input !== this.input', 'false')],
    by: WORLD,
  },
  {
    number: 2117,
    name: 'a cancelled recovery frees the key',
    breaks: 'a cancelled recovery keeps the key blocked',
    patches: [start("mustUndo && seen?.state === 'started'", 'false')],
    by: rule('a recovery that is cancelled'),
  },
  {
    number: 2118,
    name: 'a cancelled start blocks the key',
    breaks: 'a cancelled start frees the key',
    patches: [start('await undo(item, seen?.lease, ownership).catch(onError);', '')],
    by: rule('a first call that is cancelled'),
  },
  {
    number: 2119,
    name: 'a caller that must not repeat takes over after a crash',
    breaks: 'the effect happened twice',
    patches: [start("record?.state === 'started' && !caller.isRepeatable", 'false')],
    by: WORLD,
  },
  {
    number: 2120,
    name: 'a live runner is taken over',
    breaks: 'a call failed',
    patches: [start('isHeld(seen.record) && !seen.hasExpired', 'false')],
    by: WORLD,
  },
  {
    number: 2121,
    name: 'every error frees the key',
    breaks: 'the effect happened twice',
    patches: [perform('return test(error) === true;', 'return true;')],
    by: WORLD,
  },
  {
    number: 2122,
    name: 'work that has stopped on its signal is done',
    breaks: 'unfinished work counts as done',
    patches: [perform('!completes && OnceLease.mayHaveStopped(this.#lease)', 'false')],
    by: WORLD,
  },
  {
    number: 2123,
    name: 'a result is stored although its transaction has failed',
    breaks: 'a result has no debit',
    patches: [perform('OnceFence.completes(this.#lease.fence)', 'false')],
    by: WORLD,
  },
  {
    number: 2124,
    name: 'an operator replaces a live runner',
    breaks: 'a live runner is left alone',
    patches: [at('lib/recipes/once/operator.ts')('isHeld(lease) && !item.permit.see(lease).hasExpired', 'false')],
    by: rule('changes nothing under a live runner'),
  },
];
