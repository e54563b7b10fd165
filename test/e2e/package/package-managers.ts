/** With each package manager, the tarball works, and an install from git that was not built says what to do. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { type Checks, must, run } from './checks.js';
import { bunRelease, oldPnpmRelease, pnpmRelease } from './nodes.js';
import { ALLOW_GIT, emptyProject, MANIFEST, QUIETLY } from './packed.js';

const ADVICE = /run.+npm.pack.+install.the.tarball/i;
const NO_REPORTS = { DO_NOT_TRACK: '1' };
const OTHER_ENGINES = Object.keys(MANIFEST.optionalDependencies).filter(
  (name) => name !== `@dynoxide/${process.platform}-${process.arch}`,
);
/** The manual's advice for a registry that lacks the engines of other platforms. */
const PNPM_SETTINGS = {
  'pnpm-workspace.yaml': `overrides: { ${OTHER_ENGINES.map((name) => `'${name}': '-'`).join(', ')} }\n`,
};

export interface PackageManager {
  readonly name: string;
  /** The command that adds a dependency without running its scripts. */
  readonly add: readonly [string, ...string[]];
  /** The command that runs a program. */
  readonly runtime: readonly [string, ...string[]];
  /** The project's settings, by file name. */
  readonly settings?: Readonly<Record<string, string>>;
}

export const NPM: PackageManager = {
  name: 'npm',
  add: ['npm', 'install', '--ignore-scripts', ...QUIETLY],
  runtime: [process.execPath],
  settings: { '.npmrc': ALLOW_GIT },
};

export async function otherManagers(): Promise<PackageManager[]> {
  const bun = await bunRelease(console.log);
  const oldPnpm = await oldPnpmRelease(console.log);
  const pnpm = await pnpmRelease(console.log);
  return [
    { name: 'Bun', add: [bun, 'add'], runtime: [bun, '--no-install'] },
    { name: 'pnpm-10', add: [process.execPath, oldPnpm, 'add', '--ignore-scripts'], runtime: [process.execPath] },
    { name: 'pnpm-12', add: [pnpm, 'add', '--ignore-scripts'], runtime: [process.execPath], settings: PNPM_SETTINGS },
  ];
}

/** Installs the package in a new project, and returns how its command, an import and a require end. */
async function use(
  { name, add: [file, ...add], runtime: [runtime, ...flags], settings = {} }: PackageManager,
  folder: string,
  spec: string,
) {
  const project = emptyProject(folder);
  for (const [path, text] of Object.entries(settings)) writeFileSync(join(project, path), text);
  await must(`${name}: adding ${spec}`, run(file, [...add, spec], project, NO_REPORTS));
  const program = (path: string) => run(runtime, [...flags, path], project, NO_REPORTS);
  return {
    command: await run(join(project, 'node_modules/.bin/tenure'), ['--version'], project),
    import: await program('by-import.mjs'),
    require: await program('by-require.cjs'),
  };
}

export async function checkTarball(
  checks: Checks,
  manager: PackageManager,
  folder: string,
  tarball: string,
): Promise<void> {
  const { command, ...programs } = await use(manager, join(folder, `${manager.name}-tarball`), tarball);
  checks.ended(`${manager.name}, from the tarball: the command works`, command, new RegExp(`^${MANIFEST.version}\\n$`));
  for (const [how, ended] of Object.entries(programs))
    checks.ended(`${manager.name}, from the tarball: ${how} works`, ended, /^function\n$/);
}

export async function checkUnbuilt(
  checks: Checks,
  manager: PackageManager,
  folder: string,
  clone: string,
): Promise<void> {
  const ends = await use(manager, join(folder, `${manager.name}-unbuilt`), `git+${pathToFileURL(clone)}`);
  for (const [how, { code, err }] of Object.entries(ends)) {
    const problem = code === 1 && ADVICE.test(err) ? undefined : `exit code ${code}\n${err}`;
    checks.that(`${manager.name}, from git without scripts: ${how} says what to do`, problem);
  }
}
