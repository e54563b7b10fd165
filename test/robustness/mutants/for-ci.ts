/** The mutants that CI runs. The choice depends only on the repository, so a commit always gets the same ones. */
import { execFileSync } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Mutant } from './mutant.js';

/** At least one for each part, and for each way of exposing a bug. */
export const FIXED = [1, 10, 31, 66, 90, 198, 222, 261, 278, 312, 316, 353, 415, 448, 504, 530, 624, 705];
/** A push brings several commits, and a fresh clone does not know where the previous one ended. */
const RECENT_COMMITS = 20;
/** Each takes about two seconds. */
const MOST_TOUCHED = 24;

/** The files with uncommitted changes, then those of the recent commits, newest first. */
export function changedFiles(root: string): string[] {
  const git = (...args: string[]) => execFileSync('git', args, { cwd: root, encoding: 'utf8' }).split('\n');
  const files = [
    ...git('diff', '--name-only', 'HEAD'),
    ...git('log', `-${RECENT_COMMITS}`, '--name-only', '--format='),
  ];
  return [...new Set(files)].filter((file) => file !== '' && existsSync(join(root, file)));
}

/**
 * The fixed mutants, and those that patch a changed file or are defined in one. If these are too many, the files take
 * turns, so that one with many mutants does not displace the others.
 */
export function mutantsForCi(all: readonly Mutant[], changed: readonly string[], root: string) {
  const others = all.filter(({ number }) => !FIXED.includes(number));
  const touchedBy = (file: string) => {
    const definitions = file.startsWith('test/robustness/mutants/') ? readFileSync(join(root, file), 'utf8') : '';
    return others.filter(
      ({ number, patches }) => definitions.includes(`number: ${number},`) || patches.some((one) => one.file === file),
    );
  };
  const turns = changed.flatMap((file) => touchedBy(file).map((mutant, turn) => ({ mutant, turn })));
  const touched = [...new Set(turns.sort((a, b) => a.turn - b.turn).map(({ mutant }) => mutant))];
  const fixed = all.filter(({ number }) => FIXED.includes(number));
  return { chosen: [...fixed, ...touched.slice(0, MOST_TOUCHED)], beyondLimit: touched.slice(MOST_TOUCHED) };
}
