/** `last-passed.json` has the commit at which each part of the long tier last passed. */
import { readFileSync, writeFileSync } from 'node:fs';
import { changesFor } from './dependencies.mjs';
import { changedSince, git } from './files.mjs';
import { LONG_TIER } from './runs.mjs';

const FILE = new URL('last-passed.json', import.meta.url);

/** @returns {Record<string, string>} */
export const lastPassed = () => JSON.parse(readFileSync(FILE, 'utf8'));

/**
 * @param {string} part @param {(commit: string) => string[]} changes @param {Record<string, string>} passed
 * @returns {string | undefined} why it must run before a release, if it must
 */
export function whyDue(part, changes = changedSince, passed = lastPassed()) {
  const commit = passed[part];
  if (commit === undefined) return 'no pass is recorded';
  const [first, ...others] = changesFor(LONG_TIER[part], changes(commit));
  if (first === undefined) return undefined;
  return `changed since ${commit}: ${first}${others.length > 0 ? ` and ${others.length} more` : ''}`;
}

/**
 * Call it before a part starts, and call its result once the part has passed. That records nothing if the part's files
 * differ from the commit at either time, because the run then says nothing about that commit.
 * @param {string} part @returns {() => void}
 */
export function beginRecord(part) {
  const commit = git('rev-parse', '--short=8', 'HEAD');
  const firstChange = () => changesFor(LONG_TIER[part], changedSince(commit))[0];
  const changedAtStart = firstChange();
  return () => {
    const changed = changedAtStart ?? firstChange();
    if (changed !== undefined) {
      console.log(`${part} has passed, but is not recorded, because ${changed} differs from ${commit}.`);
      return;
    }
    writeFileSync(FILE, `${JSON.stringify({ ...lastPassed(), [part]: commit }, null, 2)}\n`);
    console.log(`${part} has passed. Commit test/runner/last-passed.json.`);
  };
}
