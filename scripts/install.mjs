/**
 * Installs missing dependencies, so that `npm start` and `npm test` work in a fresh clone. It is plain JavaScript
 * without dependencies, because it runs before anything is installed.
 */
import { spawn } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

const TAIL_LINES = 15;
const SIGNALS = ['SIGINT', 'SIGTERM', 'SIGHUP'];

/**
 * An error message if this Node is too old; otherwise undefined.
 * @param {string} root the package's folder
 * @param {string} [version] defaults to this process's version
 * @returns {string | undefined}
 */
export function nodeVersionError(root, version = process.versions.node) {
  const { engines } = readJson(join(root, 'package.json')) ?? {};
  const needed = /\d+(\.\d+)*/.exec(engines?.node ?? '')?.[0] ?? '0';
  if (!isBelow(version, needed)) return undefined;
  return `This is Node ${version}, and Tenure needs Node ${needed} or later: get one from https://nodejs.org, then try again.`;
}

/**
 * Why the dependencies must be installed; undefined if they match the lock file. Optional packages may be missing,
 * since most are for other platforms.
 * @param {string} root the package's folder
 * @returns {string | undefined}
 */
export function whatIsMissing(root) {
  const wanted = readJson(join(root, 'package-lock.json'))?.packages;
  if (wanted === undefined)
    throw new Error(`There is no readable package-lock.json in ${root}: is the clone complete?`);
  // npm writes this file last, so an interrupted installation has none.
  const installed = readJson(join(root, 'node_modules', '.package-lock.json'))?.packages;
  if (installed === undefined) return 'nothing is installed yet';
  for (const [place, { version, optional, link }] of Object.entries(wanted)) {
    if (place === '') continue;
    const found = installed[place];
    if (found === undefined && optional) continue;
    if (found === undefined || !existsSync(join(root, place))) return `${place} is missing`;
    if (!link && found.version !== version) return `${place} is ${found.version}, not ${version}`;
  }
  return undefined;
}

/**
 * Installs the locked dependencies if any are missing. Prints one line, and the end of npm's output only on failure.
 * @param {string} root the package's folder
 * @param {{ say?: (line: string) => void }} [options] prints the line; defaults to standard error
 * @returns {Promise<boolean>} whether anything was installed
 */
export async function ensureInstalled(root, { say = console.error } = {}) {
  const versionError = nodeVersionError(root);
  if (versionError !== undefined) throw new Error(versionError);
  if (whatIsMissing(root) === undefined) return false;
  say('installing the dependencies (once, up to a minute) ...');
  const { ended, output } = await installLocked(root);
  const missing = ended === undefined ? whatIsMissing(root) : undefined;
  if (ended === undefined && missing === undefined) return true;
  throw new Error(
    `Installing the dependencies failed: ${missing ?? ended}. It needs the network once, or a registry named in .npmrc ` +
      `that is reachable. To retry by hand: npm ci --ignore-scripts\n${tail(output)}`,
  );
}

/** Includes development dependencies even if NODE_ENV is "production", because the scripts need them. */
async function installLocked(root) {
  const script = process.env.npm_execpath ?? '';
  const [file, ...before] = script.endsWith('npm-cli.js') ? [process.execPath, script] : ['npm'];
  const flags = ['--ignore-scripts', '--include=dev', '--include=optional', '--no-audit', '--no-fund'];
  // The flags of the npm command that started this, such as `npm pack --dry-run`, are inherited through the environment.
  const overrides = ['--no-dry-run', '--no-global', '--no-json', '--loglevel=error'];
  const child = spawn(file, [...before, 'ci', ...flags, ...overrides], {
    cwd: root,
    stdio: ['ignore', 'pipe', 'pipe'],
    shell: process.platform === 'win32' && file === 'npm',
  });
  let output = '';
  for (const stream of [child.stdout, child.stderr]) {
    stream.setEncoding('utf8').on('data', (text) => {
      output = (output + text).slice(-20_000);
    });
  }
  let interrupted;
  const pass = (signal) => {
    interrupted = signal;
    child.kill(signal);
  };
  for (const signal of SIGNALS) process.on(signal, pass);
  const ended = await new Promise((resolve) => {
    child.once('error', (error) => resolve(`npm could not be started (${error.message})`));
    child.once('close', (code, signal) => resolve(code === 0 ? undefined : `npm ci ended with ${signal ?? code}`));
  });
  for (const signal of SIGNALS) process.off(signal, pass);
  // npm has exited, so re-raise the signal in this process.
  if (interrupted !== undefined) process.kill(process.pid, interrupted);
  return { ended, output };
}

/** npm's last lines, without its warnings. */
function tail(output) {
  const lines = output.split('\n').filter((line) => line.trim() !== '' && !/^npm warn/i.test(line));
  return lines.length === 0 ? 'npm printed nothing.' : `npm's last lines:\n${lines.slice(-TAIL_LINES).join('\n')}`;
}

function readJson(file) {
  try {
    return JSON.parse(readFileSync(file, 'utf8'));
  } catch {
    return undefined;
  }
}

/** Whether version `a` is lower than `b`. Missing parts count as 0. */
function isBelow(a, b) {
  const [left, right] = [a, b].map((text) => text.split('.').map((part) => Number.parseInt(part, 10)));
  for (let place = 0; place < 3; place += 1) {
    const difference = (left[place] ?? 0) - (right[place] ?? 0);
    if (difference !== 0) return difference < 0;
  }
  return false;
}
