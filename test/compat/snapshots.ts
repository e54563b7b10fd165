/** The committed snapshots: a folder for each release, written by `npm run compat:record`. `zless` shows one. */
import { existsSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { gunzipSync, gzipSync } from 'node:zlib';
import { ROOT } from './builds.js';

const FOLDER = join(ROOT, 'test/compat/releases');
const LINE_WIDTH = 160;
const EXTENSION = '.json.gz';

const readText = (path: string): string => gunzipSync(readFileSync(path)).toString();
const writeText = (path: string, text: string): void => writeFileSync(path, gzipSync(text, { level: 9 }));

export const releases = (): string[] => readdirSync(FOLDER).sort();
export const snapshotPath = (release: string, file = ''): string => join(FOLDER, release, file);
export const hasSnapshot = (release: string, name: string): boolean =>
  existsSync(snapshotPath(release, name + EXTENSION));
export const readSnapshot = (release: string, name: string) =>
  JSON.parse(readText(snapshotPath(release, name + EXTENSION)));

export function writeSnapshot(release: string, name: string, value: unknown): void {
  writeText(snapshotPath(release, name + EXTENSION), `${format(JSON.parse(JSON.stringify(value)), '')}\n`);
}

/** The snapshots of what programs use. Only the last release keeps them, and every release keeps all others. */
export const OF_LAST_RELEASE: readonly string[] = ['types', 'commands', 'openapi', 'events', 'outputs'];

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
