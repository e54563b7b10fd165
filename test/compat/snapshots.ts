/** The committed snapshots: a folder for each release, written by `npm run compat:record`. `zless` shows one. */
import { readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { gunzipSync, gzipSync } from 'node:zlib';
import { ROOT } from './builds.js';
import { commitOf, LAST_RELEASE, releasesFrom } from './release-table.js';

const FOLDER = join(ROOT, 'test/compat/releases');
const LINE_WIDTH = 160;
const EXTENSION = '.json.gz';

const readText = (path: string): string => gunzipSync(readFileSync(path)).toString();
const writeText = (path: string, text: string): void => writeFileSync(path, gzipSync(text, { level: 9 }));

export const releases = (): string[] => readdirSync(FOLDER).sort();
export const snapshotPath = (release: string, file = ''): string => join(FOLDER, release, file);
export const readSnapshot = (release: string, name: string) =>
  JSON.parse(readText(snapshotPath(release, name + EXTENSION)));

export function writeSnapshot(release: string, name: string, value: unknown): void {
  writeText(snapshotPath(release, name + EXTENSION), `${format(JSON.parse(JSON.stringify(value)), '')}\n`);
}

/** The snapshots of what programs use. Only the last release keeps them, and every release keeps all others. */
export const OF_LAST_RELEASE: readonly string[] = ['types', 'commands', 'openapi', 'events', 'outputs'];

/** What each release was the first to record. Tests go by this list, so they fail if a recording is missing. */
const FIRST_RECORDED_BY: Readonly<Record<string, readonly string[]>> = {
  '0.1': ['data', 'stacks', 'tables'],
  '0.2': ['cell', 'file'],
  '0.3': ['etcd', 'registry'],
  '0.4': ['etcd-2', 'registry-2', 'exports', 'jobs', 'pause'],
  '0.5': ['cron-job', 'delta', 'rescued'],
  '0.6': ['container-job', 'fallback'],
  '0.7': ['dismissed'],
  '0.8': ['function-job', 'http-locks', 'templates'],
  '0.13': ['paused-table'],
  '0.14': ['listed-job'],
  '0.15': ['once-table', 'parked-table'],
};

/** The names of the snapshots that a release must have. */
export function snapshotsOf(release: string): string[] {
  const kept = Object.entries(FIRST_RECORDED_BY).flatMap(([first, names]) =>
    releasesFrom(first).map(commitOf).includes(release) ? names : [],
  );
  return release === commitOf(LAST_RELEASE) ? [...kept, ...OF_LAST_RELEASE] : kept;
}

export function hasSnapshot(release: string, name: string): boolean {
  if (snapshotsOf(commitOf(LAST_RELEASE)).includes(name)) return snapshotsOf(release).includes(name);
  throw new Error(`No release has recorded a snapshot named ${name}. See FIRST_RECORDED_BY.`);
}

/** The names of the snapshots that a release's folder contains. */
export const snapshotsIn = (release: string): string[] => [
  ...new Set(readdirSync(snapshotPath(release)).map((file) => file.replace(EXTENSION, ''))),
];

export function deleteSnapshot(release: string, name: string): void {
  rmSync(snapshotPath(release, name + EXTENSION), { force: true });
}

/** Stored stack traces name the folders in which a release was recorded. This renames them to `/app`. */
export function hideFolders(release: string, folders: readonly string[]): void {
  for (const name of readdirSync(snapshotPath(release)).filter((file) => file.endsWith(EXTENSION))) {
    const path = snapshotPath(release, name);
    let text = readText(path);
    for (const folder of folders) text = text.replaceAll(`${folder}/`, '/app/');
    writeText(path, text);
  }
}

/** JSON in which a short value stays on one line. */
function format(value: unknown, indent: string): string {
  const line = JSON.stringify(value);
  if (line.length <= LINE_WIDTH || typeof value !== 'object' || value === null) return line;
  const isArray = Array.isArray(value);
  const lines = Object.entries(value).map(
    ([key, inner]) => `${indent} ${isArray ? '' : `${JSON.stringify(key)}: `}${format(inner, `${indent} `)}`,
  );
  return `${isArray ? '[' : '{'}\n${lines.join(',\n')}\n${indent}${isArray ? ']' : '}'}`;
}
