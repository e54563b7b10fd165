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
  npm test -- --since COMMIT                the suites that depend on a changed file; names the long parts that are due
  npm test -- --suite NAME [--suite ...]    ${Object.keys(SUITES).join(', ')}; with --since, only if changed
  npm run test:long                         everything that a release must pass besides the gate, on fixed seeds
  npm run test:long -- --since COMMIT       the long parts that are due after these changes, on new seeds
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
 * @property {{ parts: string[], command: string }} [due] the long parts that the changes call for, besides the suites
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

/** @param {string[]} paths prefixes @param {string[]} changed */
const touches = (paths, changed) => paths.some((prefix) => changed.some((file) => file.startsWith(prefix)));

/** @param {string[]} changed @returns {(step: Step) => boolean} */
const isDueAfter =
  (changed) =>
  ({ dueAfter = [] }) =>
    touches(dueAfter, changed);

/** @param {string[]} changed since the last release @returns {(step: Step) => boolean} */
const isForRelease =
  (changed) =>
  ({ dueAfter, onlyAfter }) =>
    dueAfter === undefined && (onlyAfter === undefined || touches(onlyAfter, changed));

/** The gate and a release repeat known runs, so that a failure comes from the change. `TENURE_SEED` chooses others. */
const onFixedSeeds = (steps) =>
  steps.map((step) => ({ ...step, env: { ...step.env, TENURE_SEED: process.env.TENURE_SEED ?? '1' } }));

function suites(names, since, changes) {
  const asked = known('suite', names, SUITES);
  const changed = since === undefined ? undefined : changes(since);
  const chosen = asked.filter((name) => changed === undefined || changesFor(SUITES[name], changed).length > 0);
  const parts = Object.keys(LONG_PARTS).filter((name) => LONG_PARTS[name].steps.some(isDueAfter(changed ?? [])));
  return {
    first: [BUILD],
    runs: chosen.map((name) => ({ ...SUITES[name], name: `suite:${name}` })),
    unchanged: asked.filter((name) => !chosen.includes(name)),
    ...(parts.length > 0 && { due: { parts, command: `npm run test:long -- --since ${since}` } }),
    needsSystemPackages: true,
  };
}

/** The templates take time to build, so they are compared only for a step that depends on them. */
function changesOfRelease(parts, changes, templatesDiffer) {
  const commit = lastRelease();
  const files = changes(commit);
  const paths = parts.flatMap((name) => LONG_TIER[name].steps).flatMap(({ onlyAfter = [] }) => onlyAfter);
  return paths.includes(BUILT_TEMPLATES) && templatesDiffer(commit) ? [...files, BUILT_TEMPLATES] : files;
}

/** @param {string[]} asked @param {(steps: Step[]) => Step[]} select */
function long(asked, select) {
  const stepsOf = (name) => select(LONG_TIER[name].steps);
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
  const wantsSuites = suite !== undefined || (since !== undefined && !values.long);
  const ways = [ci, wantsSuites, values.long || names.length > 0].filter(Boolean);
  if (ways.length > 1 || (release && (!values.long || since !== undefined)))
    throw new Error(`These do not go together: ${args.join(' ')}.`);
  if (values.long) {
    const asked = known('part', names, LONG_TIER);
    if (since !== undefined) {
      const isDue = isDueAfter(changes(since));
      return long(asked, (steps) => steps.filter(isDue));
    }
    if (!release && names.length > 0) return long(asked, (steps) => steps);
    const isNeeded = isForRelease(changesOfRelease(asked, changes, templatesDiffer));
    return long(asked, (steps) => onFixedSeeds(steps.filter(isNeeded)));
  }
  if (wantsSuites) return suites(suite ?? [], since, changes);
  if (names.length > 0) return { first: [], runs: [{ steps: [vitest('selected tests', names)] }] };
  const { budget, first, steps } = ci ? GATE : QUICK;
  return { budget, first, runs: [{ steps: ci ? onFixedSeeds(steps) : steps }], allowsSkips: !ci };
}
