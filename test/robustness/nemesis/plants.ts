/**
 * Builds that are known to be bad: each must be caught by the same nemesis, or its silence about the good one says nothing.
 * One for each eye of the checker: who leads, which terms there are, and what the fence let through.
 */
import type { Patch } from '../../support/simulation/build.js';
import { MUTANTS } from '../mutants/mutants.js';

export interface Plant {
  readonly name: string;
  readonly patches: readonly Patch[];
}

/** A known-bad variant of the simulation, by its number. */
function variant(number: number): Plant {
  const found = MUTANTS.find((mutant) => mutant.number === number);
  if (found === undefined)
    throw new Error(`There is no known-bad variant ${number}: test/robustness/mutants/mutants.ts moved on.`);
  const { name, patches } = found;
  return { name: `${number} ${name}`, patches };
}

/** For workers: a task that is running is begun again, and the transaction that ends it compares nothing. */
export const WORK_PLANT: Plant = {
  name: '191 and 200 a task is run twice at once, and both runs count',
  patches: [
    ...variant(191).patches,
    ...variant(200).patches,
    {
      file: 'lib/workforce/task-runner.ts',
      find: 'due.filter((one) => !this.#busy.has(titleOf(one))).map(',
      replace: 'due.map(',
    },
  ],
};

/** For gateways: clients are told that a write is there, whatever has become of it. */
export const GATEWAY_PLANT: Plant = variant(306);

export const PLANTS: readonly Plant[] = [
  variant(23), // steps down only when a renewal fails
  variant(7), // takeover keeps the term
  {
    // Variant 9 is of the simulated table; this one is of the conditions that are sent.
    name: '9 fenced write without condition',
    patches: [
      {
        file: 'lib/election/fence.ts',
        // biome-ignore lint/suspicious/noTemplateCurlyInString: the text of the code itself
        find: 'OR ${name} <= ${value})',
        // biome-ignore lint/suspicious/noTemplateCurlyInString: the text of the code itself
        replace: 'OR ${name} <= ${value} OR ${name} > ${value})',
      },
    ],
  },
];
