/** Mutants of the checkpoint and of its write. */
import { at, type Mutant, seeds } from './mutant.js';

const checkpoint = at('lib/election/checkpoint/term-checkpoint.ts');
const table = at('lib/simulation/election/table.ts');
const writes = at('lib/lease/writes.ts');

export const CHECKPOINT_MUTANTS: readonly Mutant[] = [
  {
    number: 1764,
    name: 'a save does not compare the nonce, so a repeat or a late try commits too',
    breaks: 'S27',
    patches: [table(' || f.mark !== seen) return undefined;', ') return undefined;')],
    by: seeds(300),
  },
  {
    number: 1765,
    name: 'a new leader does not take the checkpoint from the reply that raised the fence',
    breaks: 'S27',
    patches: [checkpoint('this.#stored = raised ?? {};', 'this.#stored = { mark: raised?.mark };')],
    by: seeds(300),
  },
  {
    number: 1766,
    name: 'a save that an earlier try has applied counts as refused',
    breaks: 'S27',
    patches: [
      checkpoint(
        '{ term, attempt, mark, checkpoint } : record',
        "{ term, attempt, mark, checkpoint } : record && { ...record, mark: '' }",
      ),
    ],
    by: seeds(300),
  },
  {
    number: 1767,
    name: 'the expression of a save lacks the nonce',
    breaks: 'save the checkpoint',
    patches: [writes(", oneOf('mark', [seen])],\n  set: { mark, checkpoint", '],\n  set: { mark, checkpoint')],
    by: { engine: true },
  },
];
