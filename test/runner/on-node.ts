/** `tsx test/runner/on-node.ts MAJOR ARGUMENT ...`: runs another release of Node with these arguments. */
import { spawnSync } from 'node:child_process';
import { nodeReleases } from '../e2e/package/nodes.js';

const [major, ...args] = process.argv.slice(2);
const [release] = await nodeReleases(console.log, major);
if (release === undefined) throw new Error(`No release of Node ${major} is pinned in test/e2e/package/nodes.ts.`);
console.log(`Node ${release.version}`);
const env = { ...process.env, PATH: release.path };
process.exitCode = spawnSync(release.file, args, { env, stdio: 'inherit' }).status ?? 1;
