/** The versions of Node, Bun, pnpm and PM2 on which the package is tested. Each binary is fetched once, as an npm package, and cached. */
import { execFile } from 'node:child_process';
import { existsSync } from 'node:fs';
import { mkdir, mkdtemp, rename, rm, writeFile } from 'node:fs/promises';
import { basename, delimiter, dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { packageRoot } from '../../../lib/base/package-root.js';
import { NODE_VERSION } from '../../../lib/names/node-version.js';

const run = promisify(execFile);

/** The oldest release that `engines` allows. Its `require` cannot load an ES module. */
export const OLDEST = '20.12.0';
/** One version of each maintained major release, oldest first. */
const VERSIONS = ['20.20.2', '22.23.3', NODE_VERSION, '26.15.1'];
/** npm 12 does not run on Node 20, which comes with npm 10. */
const NPM_OF_NODE_20 = '10.9.10';
const BUN_VERSION = '1.5.0';
const OLD_PNPM_VERSION = '10.34.10';
const PNPM_VERSION = '12.31.0';
const PM2_VERSION = '7.0.4';

export interface NodeRelease {
  readonly version: string;
  /** The binary. */
  readonly file: string;
  /** A value for `PATH` that begins with this Node, and has an npm that runs on it. */
  readonly path: string;
}

/** The maintained releases, or the one of this major version. @param say prints, in one line each, what has to be fetched */
export function nodeReleases(say: (line: string) => void, major?: string): Promise<NodeRelease[]> {
  const versions = VERSIONS.filter((version) => major === undefined || version.startsWith(`${major}.`));
  return Promise.all(versions.map((version) => nodeRelease(version, say)));
}

export async function nodeRelease(version: string, say: (line: string) => void): Promise<NodeRelease> {
  const file = await binary(`node-${process.platform}-${process.arch}`, version, 'node', say);
  const npm = version.startsWith('20.') ? [await binary('npm', NPM_OF_NODE_20, 'npm', say, '../.bin')] : [];
  const folders = [file, ...npm].map((program) => dirname(program));
  return { version, file, path: [...folders, process.env.PATH].join(delimiter) };
}

/** The path of Bun's binary. */
export function bunRelease(say: (line: string) => void): Promise<string> {
  const name = `@oven/bun-${process.platform}-${process.arch === 'arm64' ? 'aarch64' : process.arch}`;
  return binary(name, BUN_VERSION, 'bun', say);
}

/** The path of pnpm's binary. */
export const pnpmRelease = (say: (line: string) => void): Promise<string> =>
  binary(`@pnpm/exe.${process.platform}-${process.arch}`, PNPM_VERSION, 'pnpm', say, '.');

/** The path of pnpm 10's program, which Node runs. */
export const oldPnpmRelease = (say: (line: string) => void): Promise<string> =>
  binary('pnpm', OLD_PNPM_VERSION, 'pnpm.cjs', say);

/** The path of PM2's program, which Node runs. */
export const pm2Release = (say: (line: string) => void): Promise<string> => binary('pm2', PM2_VERSION, 'pm2', say);

async function binary(
  name: string,
  version: string,
  program: string,
  say: (line: string) => void,
  bin = 'bin',
): Promise<string> {
  const folder = join(packageRoot(), 'node_modules', '.cache', 'tenure-nodes', `${basename(name)}-${version}`);
  const file = join(folder, 'node_modules', name, bin, program);
  if (!existsSync(file)) {
    say(`fetching ${program} ${version} from npm's registry (once; up to 45 MB) ...`);
    await fetchInto(folder, `${name}@${version}`);
  }
  return file;
}

/** Installs atomically, so that an interrupted download never looks complete. */
async function fetchInto(folder: string, spec: string): Promise<void> {
  await mkdir(dirname(folder), { recursive: true });
  const unfinished = await mkdtemp(`${folder}-`);
  try {
    await writeFile(join(unfinished, 'package.json'), '{ "private": true }');
    await run('npm', ['install', '--ignore-scripts', '--no-audit', '--no-fund', '--loglevel=error', spec], {
      cwd: unfinished,
    });
    if (!existsSync(folder)) await rename(unfinished, folder);
  } finally {
    await rm(unfinished, { recursive: true, force: true });
  }
}
