/** The run for an account, with small parts that misbehave. Its arguments are the names of parts, `--yes` and `--remove`. */

import { runOnAws } from '../../aws.js';
import { appIn } from '../../scenarios/deployed-app.js';
import { REGION } from '../../signed.js';
import type { Part } from '../part.js';

if (!process.env.AWS_ENDPOINT_URL?.startsWith('https://127.0.0.1:')) throw new Error('This runs only on the emulator.');

const passes: Part['run'] = async ({ report }) => {
  report.check('first', true);
  report.check('second', true);
};
const RUNS: Readonly<Record<string, Part['run']>> = {
  broken: passes,
  retains: passes,
  async throws({ cloud, report }, { stack }) {
    report.check('first', true);
    throw new Error(`${(await cloud.resourcesOf(stack.name))[0]?.PhysicalResourceId} in ${cloud.folder}`);
  },
  async waits({ report }) {
    report.check('first', true);
    await new Promise(() => setInterval(() => {}, 60_000));
  },
  last: passes,
};

const args = process.argv.slice(2);
const common = { app: appIn('account/stand-in'), cost: { run: 0.01, month: 1 }, checks: ['first', 'second'] };
const parts = Object.entries(RUNS).flatMap(([name, run]) => (args.includes(name) ? [{ ...common, name, run }] : []));
await runOnAws({
  region: REGION,
  parts,
  id: 'standin',
  remove: args.includes('--remove'),
  yes: args.includes('--yes'),
});
