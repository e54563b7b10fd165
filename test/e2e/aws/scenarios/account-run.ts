/** Scenario 19: `npm run e2e -- --aws`, with the emulator as the account. */
import { join } from 'node:path';
import { packageRoot } from '../../../../lib/base/package-root.js';
import type { Environment } from '../environment.js';
import { inventory } from '../inventory.js';
import { type Group, startGroup } from '../processes.js';
import { REGION } from '../signed.js';

export async function accountRun(world: Environment, parts: readonly string[]): Promise<void> {
  const { cloud, report } = world;
  const before = await inventory(cloud);
  const run = start(world, '--parts', parts.join(','), '--yes');
  run.child.stdout!.pipe(process.stdout, { end: false });
  report.check('no check of the run fails', (await run.closed).code === 0, run.lastOutput);
  const left = (await inventory(cloud)).filter((one) => !before.includes(one));
  report.equal('the run leaves nothing behind', left, []);
}

function start({ cloud }: Environment, ...args: string[]): Group {
  const all = [join('test', 'e2e', 'aws', 'run.mjs'), '--aws', '--region', REGION, ...args];
  const log = join(cloud.folder, 'account-run.log');
  return startGroup(process.execPath, all, { cwd: packageRoot(), env: cloud.env(), log });
}
