/** The properties of a construct as data, so that they can be drawn, printed and changed. */
import type { SeededRandom } from '../../../../../lib/base/seeded-random.js';

type Value = string | number | boolean;

interface Option<T extends Value = Value> {
  /** The probability that an app sets it. */
  readonly probability: number;
  readonly values: readonly T[];
}

export type Options = Readonly<Record<string, Option>>;
export type Settings<O extends Options = Options> = { readonly [Name in keyof O]?: O[Name]['values'][number] };

export function option<const T extends Value>(probability: number, values: readonly T[]): Option<T> {
  return { probability, values };
}

export function drawSettings(random: SeededRandom, options: Options): Settings {
  const chosen = Object.entries(options).filter(([, { probability }]) => random.withProbability(probability));
  return Object.fromEntries(chosen.map(([name, { values }]) => [name, random.pick(values)]));
}
