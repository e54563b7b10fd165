/** The CLI reference and the top-level help. */
import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { CLI_PAGE, cliPage } from '../../../docs/reference/cli-page.js';
import { makeProgram } from '../../../lib/cli/program.js';

test('docs/reference/cli.md matches the command definitions (else: npm run reference)', () => {
  expect(readFileSync(CLI_PAGE, 'utf8')).toBe(cliPage());
});

test('--help lists every command in one of five groups', () => {
  const help = makeProgram({ exitCode: 0 }).helpInformation();
  expect(help.match(/^.*Commands:$/gm)).toEqual(
    ['Election', 'Cluster', 'Task', 'Cell', 'Local'].map((group) => `${group} Commands:`),
  );
});
