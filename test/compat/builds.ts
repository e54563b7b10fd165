/** The working tree and the built releases behind one interface, so that the same code describes and runs both. */
import { execFile, execFileSync } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { existsSync, mkdirSync, readFileSync, renameSync, rmSync, symlinkSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { promisify } from 'node:util';

export const ROOT = resolve(fileURLToPath(new URL('../..', import.meta.url)));
/** The arguments with which Node runs TypeScript. */
export const TSX = ['--import', join(ROOT, 'node_modules/tsx/dist/loader.mjs')];

export interface Build {
  readonly root: string;
  /** The files of each entry, by the name that programs import, such as `tenure/cluster`. */
  readonly entries: Readonly<Record<string, { readonly code: string; readonly types: string }>>;
  /** The program `tenure`. */
  readonly cli: string;
  /** The folder with the files of `programs` as JavaScript, if the whole build runs without tsx. */
  readonly programs?: string;
  /** If present, gateways and commands run through it, instead of in processes of `cli`. */
  readonly inProcess?: InProcess;
}

export interface InProcess {
  /** Takes the flags of `tenure serve`. */
  serve(flags: string[]): Promise<Served>;
  run(args: string[]): Promise<{ code: number; out: string }>;
}

export interface Served {
  readonly addresses: Readonly<Record<string, string | undefined>>;
  end(signal: NodeJS.Signals): Promise<unknown>;
}

export const readJson = (...path: string[]) => JSON.parse(readFileSync(join(...path), 'utf8'));

/** The sources: the entries of package.json, resolved by the `paths` of tsconfig.json. */
export function workingTree(): Build {
  const { exports } = readJson(ROOT, 'package.json');
  const { paths } = readJson(ROOT, 'tsconfig.json').compilerOptions;
  const entries = entryNames(exports).map(([name]) => {
    const file = join(ROOT, paths[name][0]);
    return [name, { code: file, types: file }];
  });
  return { root: ROOT, entries: Object.fromEntries(entries), cli: join(ROOT, 'bin/tenure.ts') };
}

/** A checkout in which `npm ci` and `npm run build` have run. */
export function builtIn(folder: string): Build {
  const root = resolve(folder);
  const { exports, bin } = readJson(root, 'package.json');
  const cli = join(root, bin.tenure);
  if (!existsSync(join(root, 'dist')))
    throw new Error(`There is no build. Run \`npm ci\` and \`npm run build\` in ${root}.`);
  const entries = entryNames(exports).map(([name, key]) => {
    const { types = exports[key].types, default: code = exports[key].default } = exports[key].import ?? {};
    return [name, { code: join(root, code), types: join(root, types) }];
  });
  return { root, entries: Object.fromEntries(entries), cli };
}

function entryNames(exports: object): [name: string, key: string][] {
  return Object.keys(exports)
    .filter((key) => !key.endsWith('.json'))
    .map((key) => [`tenure${key.slice(1)}`, key]);
}

/** Builds a commit of this repository once, in `.releases/<commit>` or in `$TENURE_RELEASES/<commit>`. */
export async function buildRelease(commit: string): Promise<Build> {
  const folder = resolve(ROOT, process.env.TENURE_RELEASES || '.releases', commit);
  if (existsSync(folder)) return builtIn(folder);
  // Test files run side by side, so two may build the same release. The first to finish provides it.
  const unfinished = `${folder}.unfinished-${randomUUID()}`;
  const run = (file: string, ...args: string[]) => promisify(execFile)(file, args, { cwd: unfinished });
  const archive = execFileSync('git', ['archive', fullCommit(commit)], { cwd: ROOT, maxBuffer: 2 ** 30 });
  mkdirSync(unfinished, { recursive: true });
  try {
    execFileSync('tar', ['-x'], { cwd: unfinished, input: archive });
    if (hasPackagesOf(unfinished)) symlinkSync(join(ROOT, 'node_modules'), join(unfinished, 'node_modules'));
    else await run('npm', 'ci', '--ignore-scripts', '--include=dev', '--no-audit', '--no-fund');
    await run('npm', 'run', 'build');
    renameSync(unfinished, folder);
  } catch (error) {
    rmSync(unfinished, { recursive: true, force: true });
    if (!existsSync(folder)) throw error;
  }
  return builtIn(folder);
}

/** Whether this clone has every package of the checkout's build, in the same version. That saves its install. */
function hasPackagesOf(checkout: string): boolean {
  const [ours, theirs] = [ROOT, checkout].map((folder) => readJson(folder, 'package-lock.json').packages);
  return Object.keys(theirs).every(
    (path) => !path.startsWith('node_modules/') || ours[path]?.version === theirs[path].version,
  );
}

export function fullCommit(revision: string): string {
  try {
    const args = ['rev-parse', '--verify', '--end-of-options', `${revision}^{commit}`];
    return execFileSync('git', args, { cwd: ROOT, encoding: 'utf8', stdio: 'pipe' }).trim();
  } catch (cause) {
    throw new Error(`${revision} is not a commit of this clone. If it is shallow: git fetch --unshallow`, { cause });
  }
}

/** Imports an entry of the build. */
export const load = (build: Build, entry: string) => import(pathToFileURL(build.entries[entry]!.code).href);

/** The arguments with which Node runs a file of `programs` against the build. */
export function programArgs(name: string, build: Build, input?: unknown): string[] {
  const program = build.programs
    ? [join(build.programs, name.replace(/\.ts$/, '.js'))]
    : [...TSX, join(ROOT, 'test/compat/programs', name)];
  return [...program, JSON.stringify({ build, input })];
}

/** Inside such a program: its build and its input. */
export const programInput = <T>(): { build: Build; input: T } => JSON.parse(process.argv[2]!);

/** Runs such a program to its end, in the folder of the build, and returns its standard output. */
export async function runProgram(name: string, build: Build, input?: unknown, env?: object): Promise<string> {
  const options = { cwd: build.root, env: { ...process.env, ...env }, maxBuffer: 2 ** 26 };
  return (await promisify(execFile)(process.execPath, programArgs(name, build, input), options)).stdout;
}
