/** The programs that are shipped as strings. */
import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { generatedPrograms } from '../../../scripts/build/programs.mjs';

test.each(await generatedPrograms())('$path is current', ({ path, text }) => {
  const committed = readFileSync(new URL(`../../../${path}`, import.meta.url), 'utf8').replaceAll('\r\n', '\n');
  expect(committed === text, 'Run `npm run programs`, and commit the result').toBe(true);
});
