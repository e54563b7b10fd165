/** `tsx test/runner/on-node.ts MAJOR ARGUMENT ...`: runs another release of Node with these arguments. */
import { spawnSync } from 'node:child_process';
import { delimiter, dirname } from 'node:path';
import { nodeReleases } from '../e2e/package/nodes.js';

const [major, ...args] = process.argv.slice(2);
const [release] = await nodeReleases(console.log, major);
if (release === undefined) throw new Error(`No release of Node ${major} is pinned in test/e2e/package/nodes.ts.`);
console.log(`Node ${release.version}`);
const env = { ...process.env, PATH: `${dirname(release.file)}${delimiter}${process.env.PATH}` };
process.exitCode = spawnSync(release.file, args, { env, stdio: 'inherit' }).status ?? 1;
