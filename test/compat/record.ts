/**
 * Records the snapshots of a new release: `npm run compat:record -- <commit> [<folder in which it is already built>]`.
 * Everything in them comes from running that build.
 */
import '../support/no-aws.js';
import { mkdirSync, rmSync } from 'node:fs';
import { engineEnv, startEngine } from '../../lib/local/engine/engine.js';
import { buildRelease, builtIn, fullCommit, ROOT } from './builds.js';
import { INTERFACES } from './interfaces/index.js';
import { deleteSnapshot, hideFolders, OF_LAST_RELEASE, releases, snapshotPath, writeSnapshot } from './snapshots.js';
import { recordStoredData } from './stored/record.js';

const [revision, folder, ...rest] = process.argv.slice(2);
if (revision === undefined || rest.length > 0) {
  console.error('Usage: npm run compat:record -- <commit> [<folder in which it is already built>]');
  process.exit(2);
}
const commit = fullCommit(revision);
// A release keeps the abbreviation by which it was named.
const release = commit.startsWith(revision) ? revision : commit.slice(0, 7);
console.log(folder ? `Using the build in ${folder}` : `Building ${release}`);
const build = folder ? builtIn(folder) : await buildRelease(release);

const engine = await startEngine({ engine: 'dynamodb-local', onProgress: console.log });
Object.assign(process.env, engineEnv(engine.endpoint));
try {
  rmSync(snapshotPath(release), { recursive: true, force: true });
  mkdirSync(snapshotPath(release), { recursive: true });
  for (const [name, { describe }] of Object.entries(INTERFACES)) {
    console.log(`Recording ${name}`);
    writeSnapshot(release, name, await describe(build));
  }
  console.log('Recording stored data');
  await recordStoredData(build, release);
  hideFolders(release, [build.root, ROOT]);
  for (const earlier of releases().filter((other) => other !== release))
    for (const name of OF_LAST_RELEASE) deleteSnapshot(earlier, name);
} finally {
  await engine.stop();
}
console.log(`Commit the changes in ${snapshotPath('')}`);
