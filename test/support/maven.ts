/** Downloads the jars of a `pom.xml` once, into `.engines`. */
import { execFile } from 'node:child_process';
import { createHash } from 'node:crypto';
import { existsSync, readFileSync } from 'node:fs';
import { mkdir, mkdtemp, rename, rm } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { packageRoot } from '../../lib/base/package-root.js';
import { isOnPath } from '../../lib/local/engine/dynamodb-local.js';

/** JVM options for a fast start and little memory. */
export const JAVA_OPTIONS = [
  '-Xmx256m',
  '-XX:TieredStopAtLevel=1',
  '-XX:+UseSerialGC',
  '-Dorg.slf4j.simpleLogger.defaultLogLevel=off',
];

/** The folder's name depends on the content of the POM. */
function folderOf(name: string, pom: string): string {
  const content = createHash('sha256').update(readFileSync(pom)).digest('hex');
  return join(packageRoot(), '.engines', `${name}-${content.slice(0, 8)}`);
}

/** Why the jars are unavailable; undefined if they are available. */
export function missingJars(name: string, pom: string): string | undefined {
  return existsSync(folderOf(name, pom)) || isOnPath('mvn')
    ? undefined
    : 'there is no mvn on the PATH to fetch it with';
}

/**
 * Returns the folder with the jars, which is created atomically.
 * @param name the prefix of the folder's name
 * @param scope `compile` for the jars that are needed to compile the POM's own sources
 */
export async function ensureJars(name: string, pom: string, scope: 'runtime' | 'compile' = 'runtime'): Promise<string> {
  const folder = folderOf(name, pom);
  if (existsSync(folder)) return folder;
  await mkdir(dirname(folder), { recursive: true });
  const unfinished = await mkdtemp(`${folder}-unfinished-`);
  // `-C` makes a checksum mismatch an error.
  const copy = ['-C', 'dependency:copy-dependencies', `-DoutputDirectory=${unfinished}`, `-DincludeScope=${scope}`];
  await promisify(execFile)('mvn', ['-q', '-B', '-f', pom, ...copy]);
  // Another process may have finished first.
  await rename(unfinished, folder).catch(() => rm(unfinished, { recursive: true }));
  return folder;
}
