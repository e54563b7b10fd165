/** Formats numbers and Markdown tables. */
import type { Setting } from './setup.js';
import { type Spread, spread } from './statistics.js';

export function quantiles(values: readonly number[] | Spread, counted: boolean): string[] {
  const found = 'p50' in values ? values : spread(values);
  const cells = [found?.p50, found?.p90, found?.p99, found?.max].map(ms);
  return counted ? [`${found?.count ?? 0}`, ...cells] : cells;
}

export const ms = (value: number | undefined): string => (value === undefined ? '' : whole(Math.round(value)));
export const whole = (value: number): string => value.toLocaleString('en-GB');

export function table(head: readonly string[], body: readonly (readonly string[])[]): string {
  return [head, head.map(() => '---'), ...body].map((cells) => `| ${cells.join(' | ')} |`).join('\n');
}

/** The results of one part, followed by its title and its paragraphs. */
export type Section = readonly [{ readonly setting: Setting }, ...string[]];

/** Each part comes from one run, so each section names its release and its machine. */
export function section([{ setting }, title, ...paragraphs]: Section): string {
  const origin = `Release ${setting.release}, on ${setting.machine}, Node ${setting.node}.`;
  return [`### ${title}`, origin, ...paragraphs].join('\n\n');
}
