/** The versions of Node, Bun, pnpm and PM2 on which the package is tested. Each binary is fetched once, as an npm package, and cached. */
import { execFile } from 'node:child_process';
import { existsSync } from 'node:fs';
import { mkdir, mkdtemp, rename, rm, writeFile } from 'node:fs/promises';
import { basename, delimiter, dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { packageRoot } from '../../../lib/base/package-root.js';

const run = promisify(execFile);

/** The oldest release that `engines` allows. */
export const OLDEST = '26.0.0';
const BUN_VERSION = '1.5.0';
const OLD_PNPM_VERSION = '10.34.11';
const PNPM_VERSION = '12.32.0';
const PM2_VERSION = '7.1.5';

export interface NodeRelease {
  readonly version: string;
  /** The binary. */
  readonly file: string;
  /** A value for `PATH` that begins with this Node. */
  readonly path: string;
}

/** @param say prints, in one line each, what has to be fetched */
export async function nodeRelease(version: string, say: (line: string) => void): Promise<NodeRelease> {
  const file = await binary(`node-${process.platform}-${process.arch}`, version, 'node', say);
  return { version, file, path: [dirname(file), process.env.PATH].join(delimiter) };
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
