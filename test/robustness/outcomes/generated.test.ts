/** Gives the last release and the working tree the same generated inputs. A worse result fails, unless it is the price of a listed correction. */
import { beforeAll, test } from 'vitest';
import { buildLastRelease, LAST_RELEASE } from '../../compat/release-table.js';
import { PRICES } from './prices.js';
import type { Result } from './programs/generated.js';
import { outcomesOf, type Version } from './project.js';
import { needs, type Pair, regressionsOf, regressionsOfSums } from './regressions.js';

/** The files of `programs` that call `runFamilies()`. */
const FILES = ['stacks/main', 'workloads/elections', 'workloads/jobs', 'workloads/tasks', 'workloads/cells'];

function setting<T extends string>(name: string, choices: readonly T[], fallback: T): T {
  const value = (process.env[name] || fallback) as T;
  if (choices.includes(value)) return value;
  throw new Error(`${name} must be one of ${choices.join(', ')}, but is ${value}.`);
}

const VERSIONS: readonly Version[] = ['the last release', 'the working tree'];
const FORM = setting('TENURE_FORM', ['one', 'short', 'full'], 'short');
const EXEMPLIFIED =
  FORM === 'one' ? [] : PRICES.filter(({ family }) => family.includes(process.env.TENURE_FAMILY ?? ''));
const INPUTS = {
  TENURE_FORM: FORM,
  TENURE_EXAMPLES: JSON.stringify(EXEMPLIFIED.map(({ family, example }) => [family, example])),
  TENURE_SEED: process.env.TENURE_SEED || '1',
};

/** The inputs of all files so far. */
const compared: Pair[] = [];

const reportOf = (heading: string, lines: readonly string[]) =>
  lines.length === 0 ? [] : [[heading, ...lines].join('\n    ')];

beforeAll(async () => {
  console.log(`Comparing with ${LAST_RELEASE}: the ${INPUTS.TENURE_FORM} form, from seed ${INPUTS.TENURE_SEED}`);
  await buildLastRelease();
}, 600_000);

test.for(FILES)('%s: nothing is worse than in the last release', async (file, context) => {
  const { expect } = context;
  const [older, newer] = await Promise.all(VERSIONS.map((one) => outcomesOf<Result>(context, file, one, INPUTS)));
  expect([...newer!.keys()]).toEqual([...older!.keys()]);
  if (!process.env.TENURE_FAMILY) expect(newer!.size).toBeGreaterThan(0);
  const pairs = [...newer!].map(([title, now]): Pair => {
    const [family, seed] = title.split(', seed ');
    return { family: family!, seed: Number(seed), was: older!.get(title)!, now };
  });
  compared.push(...pairs);
  const ofInputs = pairs.flatMap((pair) =>
    reportOf(`${pair.family}, seed ${pair.seed}: ${pair.now.input}`, regressionsOf(pair, PRICES)),
  );
  const ofSums = [...new Set(pairs.map(({ family }) => family))].flatMap((name) => {
    const ofFamily = pairs.filter(({ family }) => family === name);
    return reportOf(`${name}, the sum of ${ofFamily.length} seeds`, regressionsOfSums(ofFamily, PRICES));
  });
  const reports = [...ofInputs, ...ofSums];
  if (reports.length > 0)
    expect.fail(
      `${ofInputs.length} of ${pairs.length} inputs and ${ofSums.length} families got worse:\n${reports.join('\n')}`,
    );
});

test.for(EXEMPLIFIED)('$family: the example of the price still needs it', (price, { expect }) => {
  const example = compared.find(({ family, seed }) => family === price.family && seed === price.example);
  const advice = `Seed ${price.example} does not show this price. Give it another example, or delete it: ${price.reason}`;
  expect(example !== undefined && needs(example, price), advice).toBe(true);
});
