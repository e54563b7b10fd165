/** A property test of a parser, which would prove little if the parser rejected every input. */
import * as fc from 'fast-check';
import { expect } from 'vitest';

/**
 * Runs `check` on generated inputs, and fails unless the parser accepted at least one. If few inputs are valid, give
 * valid `examples`, so that any seed passes. They run in addition to `numRuns`.
 * @param check asserts the property, and returns whether the parser accepted the input
 */
export async function fuzz<Inputs extends [unknown, ...unknown[]]>(
  arbitraries: { [N in keyof Inputs]: fc.Arbitrary<Inputs[N]> },
  check: (...inputs: Inputs) => boolean | Promise<boolean>,
  { numRuns = 100, examples = [], seed }: { numRuns?: number; examples?: NoInfer<Inputs>[]; seed?: number } = {},
): Promise<void> {
  let accepted = 0;
  const property = fc.property(fc.tuple<Inputs>(...arbitraries), async (inputs) => {
    if (await check(...inputs)) accepted += 1;
  });
  await fc.assert(property, {
    seed,
    numRuns: numRuns + examples.length,
    examples: examples.map((inputs): [Inputs] => [inputs]),
  });
  expect(accepted, 'the inputs that the parser accepted').toBeGreaterThan(0);
}
