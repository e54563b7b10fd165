/** Compares the manual's amounts with the cost model and with counted requests. `UPDATE_COSTS=1` writes the modelled ones. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';
import { dollars } from './costs.js';
import { ROOT } from './markdown.js';
import { cellsAfter, readPages, tableAt, writeTableAt } from './markers.mjs';

const IS_UPDATE = process.env.UPDATE_COSTS === '1';
const REMEDY = 'UPDATE_COSTS=1 npm test -- test/simulation/docs';
/** An amount that a page quotes. Unlike a marker, it may occur any number of times. */
const PRICE = /<!-- price: ([a-z-]+) -->(\$\d+\.\d+)?/g;

/** The marker of a counted row: `cost-idle-with-1600-delayed-tasks` for "idle, with 1,600 delayed tasks". */
const markerOf = (label: string): string =>
  [
    'cost',
    ...label
      .toLowerCase()
      .replaceAll(',', '')
      .match(/[a-z\d]+/g)!,
  ].join('-');

const numbersIn = (cells: readonly string[]): number[] =>
  cells
    .join(' ')
    .match(/[\d.]+/g)
    ?.map(Number) ?? [];

/** The numbers of a row that some test compares with counted requests. */
export const documented = (label: string): number[] => numbersIn(cellsAfter(markerOf(label)));

/** A failure shows the row that was counted. */
export function expectRow(label: string, counted: readonly string[], tolerance: number): void {
  const numbers = documented(label);
  const isClose = numbersIn(counted).every((amount, n) => Math.abs(amount - numbers[n]!) <= tolerance * amount);
  expect.soft(isClose, `counted: <!-- test: ${markerOf(label)} --> | ${counted.join(' | ')} |`).toBe(true);
}

/** The table after the marker is the generated one. */
export function expectTable(marker: string, generated: string): void {
  if (IS_UPDATE) writeTableAt(marker, generated);
  expect(tableAt(marker), REMEDY).toBe(generated);
}

/** Each amount after a `<!-- price: NAME -->` is the price of that name. Returns the names that the pages quote. */
export function expectPrices(prices: Readonly<Record<string, number>>): string[] {
  return readPages().flatMap(({ page, text }) => {
    const quoted = [...text.matchAll(PRICE)].map(([found, name]) => {
      if (!(name! in prices)) throw new Error(`${page} quotes ${name}, which is none of ${Object.keys(prices)}.`);
      return { name: name!, found, expected: `<!-- price: ${name} -->${dollars(prices[name!]!)}` };
    });
    if (!IS_UPDATE) for (const { found, expected } of quoted) expect.soft(found, `${page}: ${REMEDY}`).toBe(expected);
    else if (quoted.length > 0) {
      const updated = text.replace(PRICE, (found) => quoted.find((one) => one.found === found)!.expected);
      writeFileSync(join(ROOT, page), updated);
    }
    return quoted.map(({ name }) => name);
  });
}
