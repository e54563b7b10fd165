/** With each package manager, the tarball works, and an install from git that was not built says what to do. */
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { type Checks, must, run } from './checks.js';
import { bunRelease, pnpmRelease } from './nodes.js';
import { emptyProject, MANIFEST, QUIETLY } from './packed.js';

const ADVICE = /run.+npm.pack.+install.the.tarball/i;
const NO_REPORTS = { DO_NOT_TRACK: '1' };

export interface PackageManager {
  readonly name: string;
  /** The command that adds a dependency without running its scripts. */
  readonly add: readonly [string, ...string[]];
  /** The command that runs a program. */
  readonly runtime: readonly [string, ...string[]];
}

export const NPM: PackageManager = {
  name: 'npm',
  add: ['npm', 'install', '--ignore-scripts', ...QUIETLY],
  runtime: [process.execPath],
};

export async function otherManagers(): Promise<PackageManager[]> {
  const [bun, pnpm] = [await bunRelease(console.log), await pnpmRelease(console.log)];
  return [
    { name: 'Bun', add: [bun, 'add'], runtime: [bun, '--no-install'] },
    { name: 'pnpm', add: [process.execPath, pnpm, 'add', '--ignore-scripts'], runtime: [process.execPath] },
  ];
}

/** Installs the package in a new project, and returns how its command, an import and a require end. */
async function use(
  { name, add: [file, ...add], runtime: [runtime, ...flags] }: PackageManager,
  folder: string,
  spec: string,
) {
  const project = emptyProject(folder);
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
