/** Mutants of the checkpoint, of its write, and of an operator's change. */
import { at, type Mutant, seeds } from './mutant.js';

const checkpoint = at('lib/election/checkpoint/term-checkpoint.ts');
const operator = at('lib/election/checkpoint/change.ts');
const table = at('lib/simulation/election/table.ts');
const writes = at('lib/lease/writes.ts');
const changeTest = (test: string) => ({ file: 'test/unit/election/checkpoint-change.test.ts', test });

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
  {
    number: 1860,
    name: 'a save whose items were rejected keeps the nonce, so a late try still commits',
    breaks: 'a rejected save has no effect',
    patches: [checkpoint('if (transaction === undefined) throw outcome.failure;', 'throw outcome.failure;')],
    by: { file: 'test/integration/election/checkpoint.test.ts', test: "that an item's condition has rejected" },
  },
  {
    number: 1861,
    name: 'an operator compares `expect` only before the leader has stopped',
    breaks: 'to deeply equal { changed: false, previous: 9 }',
    patches: [
      operator(
        'if (!isExpected(this.change, previous)) return { changed: false, previous };\n    await (json',
        'await (json',
      ),
    ],
    by: changeTest('is refused if the leader moves the value while it stops'),
  },
  {
    number: 1862,
    name: 'an operator reports a change that the table has not confirmed',
    breaks: 'instead of rejecting',
    patches: [operator('.save(JSON.parse(json)));', '.save(JSON.parse(json))).catch(() => {});')],
    by: changeTest('after one interruption if the save is throttled for good'),
  },
];
