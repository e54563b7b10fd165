/** Prepares a run: installs the compared packages, bundles the programs, and describes the machine. */
import { execFile } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { cpus, loadavg, totalmem, type } from 'node:os';
import { basename, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { build } from 'esbuild';

const run = promisify(execFile);

export const ROOT = fileURLToPath(new URL('..', import.meta.url));
const ENGINES = join(ROOT, '.engines');

/**
 * The engine for throughput measurements. DynamoDB Local needs about 5 ms of CPU for each write, and would be the
 * bottleneck.
 */
export const FASTEST_ENGINE = 'dynoxide';

/** ZooKeeper with the JVM's own settings and with fsync, both of which the tests switch off. */
export const REAL_ZOOKEEPER = { java: [], properties: { forceSync: 'yes' } };

/** Exact versions, for repeatable results. `dynamodb-lock-client` needs `aws-sdk`, and `bullmq` needs `ioredis`. */
export const PEERS = {
  '@deliveryhero/dynamodb-lock': '2.0.0',
  'dynamodb-lock-client': '0.7.3',
  '@aws-lambda-powertools/idempotency': '2.35.0',
  'aws-sdk': '2.1693.0',
  ioredis: '6.2.0',
  bullmq: '6.9.14',
} as const;

/** Installs the compared packages under `.engines`, once. They are not dependencies of the repository. */
export async function installPeers(log: (line: string) => void): Promise<string> {
  const folder = join(ENGINES, 'peers');
  const wanted = JSON.stringify({ name: 'peers', private: true, dependencies: PEERS }, undefined, 2);
  const manifest = join(folder, 'package.json');
  const done = join(folder, '.installed');
  if (existsSync(done) && (await readFile(done, 'utf8')) === wanted) return folder;
  const names = Object.entries(PEERS).map(([name, version]) => `${name}@${version}`);
  log(`installing ${names.join(', ')} into ${folder} (npm, once)`);
  await mkdir(folder, { recursive: true });
  await writeFile(manifest, wanted);
  const quiet = ['--no-audit', '--no-fund', '--ignore-scripts', '--no-package-lock', '--workspaces=false'];
  await run('npm', ['install', '--prefix', folder, ...quiet], { cwd: folder });
  await writeFile(done, wanted);
  return folder;
}

/**
 * Bundles a benchmark program and returns its path. A bundle starts much faster than TypeScript source, so a restart
 * disturbs the other processes less. With `splitting`, a dynamic import loads its packages only when it runs.
 */
export async function bundle(program: string, { splitting = false } = {}): Promise<string> {
  const outdir = join(ENGINES, 'bench');
  await build({
    entryPoints: [join(ROOT, 'bench', `${program}.ts`)],
    outdir,
    outExtension: { '.js': '.mjs' },
    splitting,
    bundle: true,
    platform: 'node',
    format: 'esm',
    target: 'node26',
    packages: 'external',
    sourcemap: 'inline',
    logLevel: 'warning',
  });
  return join(outdir, `${basename(program)}.mjs`);
}

/** The environment of a run. */
export interface Setting {
  readonly date: string;
  readonly machine: string;
  readonly node: string;
  readonly commit: string;
  /** The release that the commit belongs to, such as `0.5`. */
  readonly release: string;
  /** The machine's load average over the minute before the run. */
  readonly load: number;
}

export async function describeSetting(): Promise<Setting> {
  const model = cpus()[0]?.model.trim() ?? 'an unknown CPU';
  const commit = await run('git', ['rev-parse', '--short', 'HEAD'], { cwd: ROOT })
    .then(({ stdout }) => stdout.trim())
    .catch(() => 'unknown');
  const { version } = JSON.parse(await readFile(join(ROOT, 'package.json'), 'utf8')) as { version: string };
  return {
    date: new Date().toISOString().slice(0, 16).replace('T', ' '),
    machine: `${cpus().length} x ${model}, ${Math.round(totalmem() / 2 ** 30)} GB, ${type()}`,
    node: process.version,
    commit,
    release: version.replace(/\.\d+$/, ''),
    load: Math.round(loadavg()[0]! * 10) / 10,
  };
}

/** A process's private memory, in MB. */
export function megabytesOf(pid: number): number {
  const rollup = readFileSync(`/proc/${pid}/smaps_rollup`, 'utf8');
  const parts = [...rollup.matchAll(/^Private_\w+:\s+(\d+)/gm)];
  return parts.reduce((sum, [, kilobytes]) => sum + Number(kilobytes), 0) / 1024;
}

/** Linux counts CPU time in ticks of 10 ms. */
const TICK_MS = 10;

/** The CPU time of all threads of a process. */
export function cpuMsOf(pid: number): number {
  const [user, system] = readFileSync(`/proc/${pid}/stat`, 'utf8').split(') ').at(-1)!.split(' ').slice(11, 13);
  return (Number(user) + Number(system)) * TICK_MS;
}
