/** Formats numbers and Markdown tables. */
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
