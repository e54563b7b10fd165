/** Which changes concern a suite or a part. It parses imports itself, because it runs before anything is installed. */
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join, posix } from 'node:path';
import { runOf } from './files.mjs';
import { SUITES } from './runs.mjs';
import { ROOT } from './steps.mjs';

/** Every run depends on these. */
const SETTINGS = ['package-lock.json', 'tsconfig.json', 'tsconfig.build.json', 'test/runner/runs.mjs'];
const SCRIPT = /\.[cm]?[jt]s$/;
/** `import`, `export ... from` and `import()`. An import of types runs nothing. */
const IMPORT = /^(?:import|export) (?!type )(?:[^;'=]*? from )?'([^']+)'|\bimport\(\s*'([^']+)'/gm;

/** @param {string} file */
const read = (file) => readFileSync(join(ROOT, file), 'utf8');
/** The source of each entry point, such as `tenure/recipes`. @type {Record<string, string[]>} */
const ENTRIES = JSON.parse(read('tsconfig.json')).compilerOptions.paths;
/** @type {Map<string, string[]>} */
const imports = new Map();
/** @type {string[] | undefined} */
let allScripts;

/** @param {string} folder @returns {string[]} */
function scriptsIn(folder) {
  return readdirSync(join(ROOT, folder), { withFileTypes: true }).flatMap((entry) => {
    const path = posix.join(folder, entry.name);
    if (/^(\..*|node_modules|dist|cdk\.out)$/.test(entry.name)) return [];
    if (entry.isDirectory()) return scriptsIn(path);
    return SCRIPT.test(path) ? [path] : [];
  });
}

/** @param {string} file @param {string} specifier @returns {string[]} nothing for another package */
function resolve(file, specifier) {
  if (!specifier.startsWith('.')) return (ENTRIES[specifier] ?? []).map(posix.normalize);
  const path = posix.join(posix.dirname(file), specifier);
  return [existsSync(join(ROOT, path)) ? path : path.replace(/\.js$/, '.ts')];
}

/** @param {string} file @returns {string[]} */
function importsOf(file) {
  if (!imports.has(file)) {
    const code = SCRIPT.test(file) && existsSync(join(ROOT, file)) ? read(file) : '';
    const found = [...code.matchAll(IMPORT)].flatMap(([, fixed, dynamic]) => resolve(file, fixed ?? dynamic));
    imports.set(file, found);
  }
  return imports.get(file);
}

/** A suite's subject includes the files beside its tests. @param {import('./runs.mjs').Run} run @param {string} file */
const isSubject = (run, file) => SUITES[runOf(file)] === run || run.subject.some((prefix) => file.startsWith(prefix));

/** @type {WeakMap<object, Set<string>>} */
const dependencies = new WeakMap();

/** @param {import('./runs.mjs').Run} run @returns {Set<string>} */
function dependenciesOf(run) {
  if (!dependencies.has(run)) {
    allScripts ??= scriptsIn('.');
    const named = new Set(run.steps.flatMap(({ command, uses = [] }) => [...command, ...uses]));
    const files = new Set(allScripts.filter((file) => named.has(file) || isSubject(run, file)));
    // A loop over a set also visits what is added meanwhile.
    for (const file of files) for (const imported of importsOf(file)) files.add(imported);
    dependencies.set(run, files);
  }
  return dependencies.get(run);
}

/**
 * The changed files that a run depends on: its subject, the files that its steps run, whatever those import, and the
 * settings.
 * @param {import('./runs.mjs').Run} run @param {readonly string[]} changed @returns {string[]}
 */
export const changesFor = (run, changed) =>
  changed.filter((file) => SETTINGS.includes(file) || isSubject(run, file) || dependenciesOf(run).has(file));
