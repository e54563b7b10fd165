/** The releases, read from the table in the manual, which is their only list. */

import { pageOf, tableAt } from '../support/markers.mjs';
import { type Build, buildRelease } from './builds.js';

export const RELEASES_PAGE = pageOf('releases');
export const RELEASE_ROW = /^\| (\d+\.\d+(?:\.\d+)?) \| `([0-9a-f]{7,})` \|$/gm;

const rows = tableAt('releases').matchAll(RELEASE_ROW);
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

export const LAST_COMMIT = commitOf(LAST_RELEASE);

/** The only release that the tests build and run. Of the earlier ones, they open the recorded data. */
export const buildLastRelease = (): Promise<Build> => buildRelease(LAST_COMMIT);
