/** The releases, read from the table in the manual, which is their only list. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { ROOT } from './builds.js';

export const RELEASES_PAGE = 'docs/reference/compatibility.md';
export const RELEASE_ROW = /^\| (\d+\.\d+(?:\.\d+)?) \| `([0-9a-f]{7,})` \|$/gm;

const rows = readFileSync(join(ROOT, RELEASES_PAGE), 'utf8').matchAll(RELEASE_ROW);
const COMMITS = new Map([...rows].map(([, release, commit]) => [release!, commit!]));

/** Oldest first. Compare their positions, because 0.10 is less than 0.9 both as text and as a decimal. */
export const RELEASES: readonly string[] = [...COMMITS.keys()];
export const LAST_RELEASE = RELEASES.at(-1)!;

function listed(release: string): string {
  if (COMMITS.has(release)) return release;
  throw new Error(`Expected one of the releases ${RELEASES.join(', ')}, but got ${release}. See ${RELEASES_PAGE}.`);
}

export const commitOf = (release: string): string => COMMITS.get(listed(release))!;
export const releasesFrom = (first: string): string[] => RELEASES.slice(RELEASES.indexOf(listed(first)));

/** The first release with `tenure/postgres`, and the last one. */
export const FENCING_RELEASES: readonly string[] = [...new Set(['0.11', LAST_RELEASE])];

/** The releases whose programs a test runs: all, or with `TENURE_FEW_RELEASES` the first and the last two. */
export const liveReleasesFrom = (first: string): string[] =>
  releasesFrom(first).filter(
    (_, index, all) => !process.env.TENURE_FEW_RELEASES || index === 0 || index >= all.length - 2,
  );
