/** Runs ordinary programs on the earlier releases and on the working tree. Their outcomes may differ only by a listed correction. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { beforeAll, expect, test } from 'vitest';
import { buildRelease, ROOT } from '../../compat/builds.js';
import { commitOf, liveReleasesFrom, releasesFrom } from '../../compat/release-table.js';
import { CORRECTIONS } from './corrections.js';
import { PRICES } from './prices.js';
import type { Outcome } from './programs/report.js';
import { outcomesOf, type Release, type Version } from './project.js';

/** The files of `programs`, each with the first release that has its features. */
const FIRST_RELEASE: Record<string, Release> = {
  tasks: '0.2',
  elections: '0.1',
  locks: '0.2',
  jobs: '0.4',
  'run-command': '0.1',
  'work-command': '0.2',
};

const BUILD_LIMIT_MS = 1_800_000;
const releasesFor = (file: string) => liveReleasesFrom(FIRST_RELEASE[file]!);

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

function listedFor(file: string, release: Release) {
  const listed = CORRECTIONS.filter(({ program, releases }) => program[0] === file && releases.includes(release));
  return Object.fromEntries(listed.map(({ program: [, title], was, now }) => [title, { was, now }]));
}

beforeAll(async () => {
  for (const release of new Set(Object.keys(FIRST_RELEASE).flatMap(releasesFor))) await buildRelease(commitOf(release));
}, BUILD_LIMIT_MS);

// One file at a time. With some fifty busy programs, a new connection waits seconds for the engine's proxy.
test.for(Object.keys(FIRST_RELEASE))('%s: only the listed outcomes differ', async (file, context) => {
  const { expect } = context;
  const releases = releasesFor(file);
  const versions: Version[] = ['working tree', ...releases];
  const [current, ...earlier] = await Promise.all(versions.map((version) => outcomesOf(context, file, version)));
  expect(current!.size).toBeGreaterThan(0);
  for (const [index, release] of releases.entries()) {
    expect
      .soft(differences(earlier[index]!, current!), `differences from ${release}`)
      .toEqual(listedFor(file, release));
  }
});

test('each correction is for a program that runs on its releases, and has a heading in the manual', () => {
  const page = ['docs/reference/compatibility.md', 'CHANGELOG.md']
    .map((file) => readFileSync(join(ROOT, file), 'utf8'))
    .join('');
  const headings = [...page.matchAll(/^#+ (.+)$/gm)].map(([, text]) => text);
  for (const { program, releases, heading } of CORRECTIONS) {
    expect(Object.keys(FIRST_RELEASE)).toContain(program[0]);
    expect(releasesFrom(FIRST_RELEASE[program[0]]!)).toEqual(expect.arrayContaining([...releases]));
    expect(headings).toContain(heading);
  }
  for (const { heading } of PRICES) expect(headings).toContain(heading);
});
