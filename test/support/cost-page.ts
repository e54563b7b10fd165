/** Compares counted figures with the rows of the pages on costs. */
import { expect } from 'vitest';
import { read } from './markdown.js';

/** The overview, followed by the page of each product. */
export const page = ['docs/reference/costs.md', 'docs/elections/costs.md', 'docs/tasks/costs.md', 'docs/cells/costs.md']
  .map(read)
  .join('\n');

const numbersIn = (cells: readonly string[]): number[] =>
  cells
    .join(' ')
    .match(/[\d.]+/g)
    ?.map(Number) ?? [];

/** A failure shows the row that was counted. */
export function expectRow(label: string, counted: readonly string[], tolerance: number): void {
  const row = page.split('\n').find((line) => line.startsWith(`| ${label} |`));
  const documented = numbersIn(row?.split('|').slice(2, -1) ?? []);
  const isClose = numbersIn(counted).every((amount, n) => Math.abs(amount - documented[n]!) <= tolerance * amount);
  expect.soft(isClose, `counted: | ${label} | ${counted.join(' | ')} |`).toBe(true);
}
