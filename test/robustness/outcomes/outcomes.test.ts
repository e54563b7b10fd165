/** Runs ordinary programs on the last release and on the working tree. Their outcomes may differ only by a listed correction. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { beforeAll, expect, test } from 'vitest';
import { ROOT } from '../../compat/builds.js';
import { buildLastRelease } from '../../compat/release-table.js';
import { CORRECTIONS } from './corrections.js';
import { PRICES } from './prices.js';
import type { Outcome } from './programs/report.js';
import { outcomesOf } from './project.js';

/** The files of `programs`. */
const FILES = ['tasks', 'elections', 'locks', 'jobs', 'run-command', 'work-command'];

const BUILD_LIMIT_MS = 600_000;

/** The facts that differ, for each program that has any. */
function differences(earlier: Map<string, Outcome>, current: Map<string, Outcome>) {
  const entries = [...current].flatMap(([title, now]) => {
    const was = earlier.get(title) ?? {};
    const facts = Object.keys({ ...was, ...now }).filter((fact) => !isDeepStrictEqual(was[fact], now[fact]));
    const pick = (outcome: Outcome) => Object.fromEntries(facts.map((fact) => [fact, outcome[fact]]));
    return facts.length === 0 ? [] : [[title, { was: pick(was), now: pick(now) }]];
  });
  return Object.fromEntries(entries);
}

function listedFor(file: string): object {
  const listed = CORRECTIONS.filter(({ program }) => program[0] === file);
  return Object.fromEntries(listed.map(({ program: [, title], was, now }) => [title, { was, now }]));
}

beforeAll(async () => void (await buildLastRelease()), BUILD_LIMIT_MS);

// One file at a time. With dozens of busy programs, a new connection waits seconds for the engine's proxy.
test.for(FILES)('%s: only the listed outcomes differ', async (file, context) => {
  const { expect } = context;
  const [earlier, current] = await Promise.all([
    outcomesOf(context, file, 'the last release'),
    outcomesOf(context, file, 'the working tree'),
  ]);
  expect(current.size).toBeGreaterThan(0);
  expect(differences(earlier, current)).toEqual(listedFor(file));
});

test('each correction is for a program that runs, and has a heading in the changelog', () => {
  const changelog = readFileSync(join(ROOT, 'CHANGELOG.md'), 'utf8');
  const headings = [...changelog.matchAll(/^#+ (.+)$/gm)].map(([, text]) => text);
  for (const { program } of CORRECTIONS) expect(FILES).toContain(program[0]);
  for (const { heading } of [...CORRECTIONS, ...PRICES]) expect(headings).toContain(heading);
});
