/** Decides in which facts a build is worse than an older one. */
import type { Price } from './prices.js';
import type { Amount, Fact, Result } from './programs/generated.js';

/** The results of one input on the two builds. */
export interface Pair {
  readonly family: string;
  readonly seed: number;
  readonly was: Result;
  readonly now: Result;
}

const without = (all: readonly string[], some: readonly string[]) => all.filter((one) => !some.includes(one));
const rounded = (amount: number) => Number(amount.toPrecision(4));
const sum = (amounts: readonly number[]) => amounts.reduce((total, amount) => total + amount, 0);
const growth = (was: number, now: number) => `${rounded(now)}, was ${rounded(was)}`;

/** By how much an amount may grow by chance. */
const toleranceOf = (was: Amount, { factor = 1, slack = 0 }: Amount) => was.amount * (factor - 1) + slack;

function worsening(was: Fact | undefined, now: Fact | undefined, mayLose: (entry: string) => boolean): string[] {
  if (now === undefined) return ['is no longer reported'];
  if ('forbidden' in now) return [...now.forbidden];
  if (was === undefined || 'unmeasured' in was || 'unmeasured' in now) return [];
  if ('kept' in was && 'kept' in now)
    return without(was.kept, now.kept)
      .filter((entry) => !mayLose(entry))
      .map((entry) => `lost ${entry}`);
  if ('faults' in was && 'faults' in now) return without(now.faults, was.faults).map((entry) => `gained ${entry}`);
  if (!('amount' in was && 'amount' in now) || ![was.amount, now.amount].every(Number.isFinite))
    throw new Error(`Expected two finite amounts or two lists of one kind, but got ${JSON.stringify([was, now])}.`);
  return now.amount > was.amount + toleranceOf(was, now) ? [growth(was.amount, now.amount)] : [];
}

function amountsOf(pair: Pair, name: string): { was: Amount; now: Amount } | undefined {
  const [was, now] = [pair.was.facts[name], pair.now.facts[name]];
  return was && now && 'amount' in was && 'amount' in now ? { was, now } : undefined;
}

/** Whether the amount has grown, and by no more than the price allows for this input. */
function covers(price: Price, pair: Pair, name: string): boolean {
  const amounts = amountsOf(pair, name);
  if (amounts === undefined || price.family !== pair.family || !price.facts.includes(name)) return false;
  const excess = amounts.now.amount - amounts.was.amount;
  return excess > 0 && excess <= price.allowance(pair.now.input);
}

const unpricedFacts = (pair: Pair, prices: readonly Price[]) =>
  Object.keys({ ...pair.was.facts, ...pair.now.facts }).filter(
    (name) => !prices.some((price) => covers(price, pair, name)),
  );

/** Each as `<fact>: <how>`, with one for every entry that a list has lost or gained. */
export function regressionsOf(pair: Pair, prices: readonly Price[]): string[] {
  const mayLose = (entry: string) => prices.some(({ family, lost }) => family === pair.family && lost?.test(entry));
  return unpricedFacts(pair, prices).flatMap((name) =>
    worsening(pair.was.facts[name], pair.now.facts[name], mayLose).map((how) => `${name}: ${how}`),
  );
}

/**
 * The amounts whose sum over the inputs of one family has grown. Chance partly cancels out in a sum, so the tolerances
 * add up as independent errors do: that of 16 like inputs is four times that of one.
 */
export function regressionsOfSums(pairs: readonly Pair[], prices: readonly Price[]): string[] {
  const names = new Set(pairs.flatMap(({ now }) => Object.keys(now.facts)));
  return [...names].flatMap((name) => {
    const terms = pairs
      .filter((pair) => unpricedFacts(pair, prices).includes(name))
      .flatMap((pair) => amountsOf(pair, name) ?? []);
    const before = sum(terms.map(({ was }) => was.amount));
    const after = sum(terms.map(({ now }) => now.amount));
    const tolerance = Math.hypot(...terms.map(({ was, now }) => toleranceOf(was, now)));
    return terms.length > 1 && after > before + tolerance ? [`${name}: ${growth(before, after)}`] : [];
  });
}

/** Whether the input would fail without the price. */
export const needs = (pair: Pair, price: Price): boolean =>
  regressionsOf(pair, [price]).length < regressionsOf(pair, []).length;
