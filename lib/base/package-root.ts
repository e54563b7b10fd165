/** Finds the folder of this package, from the sources as from a build. */
import { existsSync, readFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { dirname, join, sep } from 'node:path';
import { fileURLToPath } from 'node:url';

/** The nearest folder above this file whose package.json is named "tenure". */
export function packageRoot(): string {
  const start = dirname(fileURLToPath(import.meta.url));
  for (let folder = start; ; folder = dirname(folder)) {
    const manifest = join(folder, 'package.json');
    if (existsSync(manifest) && JSON.parse(readFileSync(manifest, 'utf8')).name === 'tenure') return folder;
    if (folder === dirname(folder)) throw new Error(`No package.json named "tenure" in ${start} or above it.`);
  }
}

/** The files that pin and configure DynamoDB Local. They ship with the package. */
export function enginesFolder(): string {
  return join(packageRoot(), 'lib', 'local', 'engines');
}

/** Where engines are downloaded to. An installed package uses the user's cache: node_modules may be read-only, and npm wipes it. */
export function downloadsFolder(root: string = packageRoot(), env: NodeJS.ProcessEnv = process.env): string {
  if (!root.split(sep).includes('node_modules')) return join(root, '.engines');
  return join(env.XDG_CACHE_HOME || join(homedir(), '.cache'), 'tenure');
}
