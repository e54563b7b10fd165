/** Turns the command line of `test/run.mjs` into what is to run. */
import { parseArgs } from 'node:util';
import { changesFor } from './dependencies.mjs';
import { changedSince, lastRelease } from './files.mjs';
import { BUILD, BUILT_TEMPLATES, GATE, LONG_PARTS, LONG_TIER, QUICK, SUITES } from './runs.mjs';
import { vitest } from './steps.mjs';
import { templatesDifferFrom } from './templates.mjs';

export const USAGE = `Usage:
  npm test                                  lint, types, the unit tests and real failovers
  npm test -- FILE_OR_FOLDER ...            only these test files, of any tier
  npm test -- --ci                          the gate: everything that each change must pass
  npm test -- --since COMMIT                the suites that depend on a file that differs from that commit
  npm test -- --suite NAME [--suite ...]    ${Object.keys(SUITES).join(', ')}; with --since, only if changed
  npm run test:long                         everything that a release must pass besides the gate
  npm run test:long -- PART ...             ${Object.keys(LONG_PARTS).join(', ')}, or suite:NAME
  npm run test:long -- --release PART ...   those of them that a release needs`;

/**
 * @typedef {import('./steps.mjs').Step} Step
 * @typedef {object} Plan
 * @property {Step[]} first they run while the engine is downloaded
 * @property {{ steps: Step[], name?: string }[]} runs those with a name get a row in the summary
 * @property {number} [budget] in seconds of CPU time. A plan that has one ends after the first step that fails
 * @property {boolean} [allowsSkips] whether it may pass although a check lacked a program
 * @property {boolean} [needsSystemPackages]
 * @property {string[]} [unchanged] the suites or parts that are left out
 */

const OPTIONS = {
  ci: { type: 'boolean' },
  long: { type: 'boolean' },
  release: { type: 'boolean' },
  since: { type: 'string' },
  suite: { type: 'string', multiple: true },
};

/** @param {string[]} names @param {object} all */
function known(kind, names, all) {
  const unknown = names.find((name) => !Object.hasOwn(all, name));
  if (unknown !== undefined) throw new Error(`There is no ${kind} ${JSON.stringify(unknown)}.`);
  return names.length > 0 ? names : Object.keys(all);
}

function suites(names, changed) {
  const asked = known('suite', names, SUITES);
  const chosen = asked.filter((name) => changed === undefined || changesFor(SUITES[name], changed).length > 0);
  const unchanged = asked.filter((name) => !chosen.includes(name));
  return { first: [BUILD], runs: chosen.map((name) => SUITES[name]), unchanged, needsSystemPackages: true };
}

/** @param {Step[]} steps @param {string[]} changed since the last release @returns {Step[]} */
const forRelease = (steps, changed) =>
  steps.filter(({ onlyAfter }) => onlyAfter?.some((prefix) => changed.some((file) => file.startsWith(prefix))) ?? true);

/** The templates take time to build, so they are compared only for a step that depends on them. */
function changesOfRelease(parts, changes, templatesDiffer) {
  const commit = lastRelease();
  const files = changes(commit);
  const paths = parts.flatMap((name) => LONG_TIER[name].steps).flatMap(({ onlyAfter = [] }) => onlyAfter);
  return paths.includes(BUILT_TEMPLATES) && templatesDiffer(commit) ? [...files, BUILT_TEMPLATES] : files;
}

function long(names, isForRelease, changes, templatesDiffer) {
  const asked = known('part', names, LONG_TIER);
  const changed = isForRelease ? changesOfRelease(asked, changes, templatesDiffer) : [];
  const stepsOf = (name) => (isForRelease ? forRelease(LONG_TIER[name].steps, changed) : LONG_TIER[name].steps);
  const chosen = asked.filter((name) => stepsOf(name).length > 0);
  const runs = chosen.map((name) => ({ name, steps: stepsOf(name).filter(({ within }) => !chosen.includes(within)) }));
  return {
    first: [BUILD],
    runs: runs.filter(({ steps }) => steps.length > 0),
    unchanged: asked.filter((name) => !chosen.includes(name)),
    needsSystemPackages: true,
  };
}

/**
 * @param {string[]} args
 * @param {(commit: string) => string[]} changes
 * @param {(commit: string) => boolean} templatesDiffer
 * @returns {Plan}
 */
export function planOf(args, changes = changedSince, templatesDiffer = templatesDifferFrom) {
  const { values, positionals: names } = parseArgs({ args, options: OPTIONS, allowPositionals: true });
  const { ci, release, since, suite } = values;
  const wantsSuites = since !== undefined || suite !== undefined;
  const ways = [ci, wantsSuites, values.long || names.length > 0].filter(Boolean);
  if (ways.length > 1 || (release && !values.long)) throw new Error(`These do not go together: ${args.join(' ')}.`);
  if (values.long) return long(names, release || names.length === 0, changes, templatesDiffer);
  if (wantsSuites) return suites(suite ?? [], since === undefined ? undefined : changes(since));
  if (names.length > 0) return { first: [], runs: [{ steps: [vitest('selected tests', names)] }] };
  const { budget, first, steps } = ci ? GATE : QUICK;
  return { budget, first, runs: [{ steps }], allowsSkips: !ci };
}
