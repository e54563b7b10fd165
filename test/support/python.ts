/** Python virtual environments inside the checkout, created once with pinned versions. */
import { execFile } from 'node:child_process';
import { createHash } from 'node:crypto';
import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { packageRoot } from '../../lib/base/package-root.js';

const run = promisify(execFile);
const MIN_VERSION = [3, 10] as const;
const INSTALL_LIMIT_MS = 10 * 60_000;
/** Versioned names are tried too, newest first, because `python3` may be an older installation. */
const NAMES = ['python3', 'python', 'python3.14', 'python3.13', 'python3.12', 'python3.11', 'python3.10'];

/** The run must be skipped because this machine lacks something. The message says what. */
export class UnavailableError extends Error {}

/** The packages of one environment. */
export interface PythonPackages {
  /** The name in messages: `the AWS emulator`. */
  readonly title: string;
  /** The folder of the environment, below `.engines`. */
  readonly folder: string;
  /** The file that pins every version. */
  readonly requirements: string;
  /** Modules that must be importable after installation. */
  readonly modules: readonly string[];
  /** An interpreter to try before those on the PATH. */
  readonly preferred?: string;
  /** The only interpreter to use, whatever its version. */
  readonly interpreter?: string;
}

/**
 * Creates the environment if it does not exist.
 * @returns the path of its interpreter
 * @throws UnavailableError if there is no suitable Python, or the package index is unreachable
 */
export async function ensurePython(packages: PythonPackages, log: (line: string) => void): Promise<string> {
  const { title, requirements, modules } = packages;
  const folder = join(packageRoot(), '.engines', packages.folder);
  const own = join(folder, 'bin', 'python');
  // Written last, so that an interrupted installation is started again.
  const marker = join(folder, 'installed');
  const wanted = createHash('sha256').update(pinsOf(requirements)).digest('hex');
  if (existsSync(marker) && readFileSync(marker, 'utf8') === wanted && (await works(own, modules))) return own;
  const python = packages.interpreter ?? (await findPython(packages));
  log(`installing ${title} into .engines/${packages.folder} (once, up to two minutes) ...`);
  rmSync(folder, { recursive: true, force: true });
  await attempt(title, 'its virtual environment could not be created', python, ['-m', 'venv', folder]);
  const pip = ['-m', 'pip', 'install', '--quiet', '--disable-pip-version-check', '--no-input', '-r', requirements];
  await attempt(title, 'pip could not download it', own, pip);
  if (!(await works(own, modules))) throw new UnavailableError(`${title} was installed, but cannot be loaded`);
  writeFileSync(marker, wanted);
  return own;
}

/** The text of a requirements file, with that of the files which it includes. */
const pinsOf = (file: string): string =>
  readFileSync(file, 'utf8').replace(/^-r (.+)$/gm, (_, other: string) => pinsOf(join(file, '..', other)));

async function findPython({ title, preferred }: PythonPackages): Promise<string> {
  const seen: string[] = [];
  for (const name of preferred === undefined ? NAMES : [preferred, ...NAMES]) {
    const version = await versionOf(name);
    if (version === undefined) continue;
    const [major = 0, minor = 0] = version.split('.').map(Number);
    if (major > MIN_VERSION[0] || (major === MIN_VERSION[0] && minor >= MIN_VERSION[1])) return name;
    seen.push(`${name} is ${version}`);
  }
  const found = seen.length === 0 ? 'there is none on the PATH' : seen.join(', ');
  throw new UnavailableError(`${title} needs Python ${MIN_VERSION.join('.')} or later, and ${found}`);
}

async function versionOf(name: string): Promise<string | undefined> {
  try {
    const { stdout } = await run(name, ['-c', 'import sys; print("%d.%d" % sys.version_info[:2])'], {
      timeout: 20_000,
    });
    return stdout.trim();
  } catch {
    return undefined;
  }
}

/** Checks that the modules still load: the checkout may have moved, or the system's Python may have changed. */
async function works(python: string, modules: readonly string[]): Promise<boolean> {
  try {
    await run(python, ['-c', `import ${modules.join(', ')}`], { timeout: 60_000 });
    return true;
  } catch {
    return false;
  }
}

async function attempt(title: string, what: string, file: string, args: string[]): Promise<void> {
  try {
    await run(file, args, { timeout: INSTALL_LIMIT_MS, env: withoutAws() });
  } catch (error) {
    const { stderr = '', stdout = '', message } = error as { stderr?: string; stdout?: string; message: string };
    const lastLine = `${stdout}\n${stderr}`.trim().split('\n').at(-1) || message;
    throw new UnavailableError(`${title} could not be installed: ${what} (${lastLine})`);
  }
}

/** This process's environment without the variables that could reach a real AWS account. */
export function withoutAws(): NodeJS.ProcessEnv {
  return Object.fromEntries(Object.entries(process.env).filter(([name]) => !/^(AWS|CDK)_/.test(name)));
}
