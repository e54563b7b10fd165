/** `npm run e2e -- --aws`, with the emulator as the account. */
import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { packageRoot } from '../../../../lib/base/package-root.js';
import { examine, nameOf, readModel, type Sent } from '../account/requests/models.js';
import { Cloud } from '../cloud.js';
import { startEmulator } from '../emulator.js';
import { Environment } from '../environment.js';
import { inventory } from '../inventory.js';
import { type Group, startGroup } from '../processes.js';
import { REGION } from '../signed.js';

const FOLDER = join(packageRoot(), 'test', 'e2e', 'aws');
/** The operations that IAM knows by another name. */
const ACTIONS: Readonly<Record<string, string>> = {
  'sqs:SendMessageBatch': 'sqs:SendMessage',
  'lambda:Invoke': 'lambda:InvokeFunction',
};

/** Runs a scenario on a new emulator. In the shared one, other scenarios' metrics fire its alarms, and their logs reappear. */
export async function inNewAccount(
  shared: Environment,
  scenario: (own: Environment) => Promise<void>,
  settings?: NodeJS.ProcessEnv,
): Promise<void> {
  const folder = mkdtempSync(join(shared.cloud.folder, 'account-'));
  const emulator = await startEmulator(shared.cloud.emulator.python, folder, settings);
  try {
    const cloud = await Cloud.open(emulator, folder);
    await cloud.bootstrap();
    await scenario(new Environment(cloud, shared.report));
  } finally {
    await emulator.stop();
  }
}

export async function accountRun(world: Environment, parts: readonly string[]): Promise<void> {
  const { cloud, report } = world;
  const before = await inventory(cloud);
  const requests = join(cloud.folder, 'requests.jsonl');
  const recorded = ['--import', join(FOLDER, 'account', 'requests', 'record.ts'), join(FOLDER, 'run.mjs')];
  const args = ['--aws', '--region', REGION, '--parts', parts.join(','), '--yes'];
  const run = startRun(world, [...recorded, ...args], { E2E_REQUESTS: requests });
  run.child.stdout!.pipe(process.stdout, { end: false });
  recordDeletions(run, cloud);
  report.check('no check of the run fails', (await run.closed).code === 0, run.lastOutput);
  report.equal('the run leaves nothing behind', await leftBy(world, run, before), []);
  checkRequests(
    world,
    [...new Set(readFileSync(requests, 'utf8').trim().split('\n'))].map((line) => JSON.parse(line)),
  );
}

/** Records the time at which the run announces each stack's deletion. */
function recordDeletions(run: Group, { deletions }: Cloud): void {
  createInterface(run.child.stdout!).on('line', (line) => {
    const stackName = /deleting (\S+)/.exec(line)?.[1];
    if (stackName !== undefined) deletions.set(stackName, Date.now());
  });
}

/** Starts a program whose every endpoint is the emulator. */
export function startRun({ cloud }: Environment, args: readonly string[], more: NodeJS.ProcessEnv = {}): Group {
  const options = { cwd: packageRoot(), env: { ...cloud.env(), ...more }, log: join(cloud.folder, 'account-run.log') };
  return startGroup(process.execPath, ['--import', 'tsx', ...args], options);
}

/** The resources that are new, once the run has ended. */
export async function leftBy({ cloud }: Environment, run: Group, before: readonly string[]): Promise<string[]> {
  await run.closed;
  return (await inventory(cloud)).filter((one) => !before.includes(one));
}

/** The emulator accepts much that AWS refuses. */
function checkRequests({ cloud, report }: Environment, requests: readonly Sent[]): void {
  const where = 'import botocore, os; print(os.path.join(botocore.__path__[0], "data"))';
  const data = execFileSync(cloud.emulator.python, ['-c', where], { encoding: 'utf8' }).trim();
  const services = [...new Set(requests.map(({ service }) => service))].sort();
  const models = new Map(services.map((service) => [service, readModel(data, service)]));
  const examined = requests.map((sent) => ({ ...sent, ...examine(models.get(sent.service)!, sent) }));
  const problems = new Set(examined.flatMap((one) => one.problems));
  report.equal(`${requests.length} different requests to ${services.join(', ')} fit the models`, [...problems], []);

  const policy = readFileSync(join(FOLDER, 'account', 'policy.json'), 'utf8');
  const own = examined.filter(({ isOwn }) => isOwn).map(({ service, operation }) => `${nameOf(service)}:${operation}`);
  const lacking = [...new Set(own)].filter((action) => !policy.includes(`"${ACTIONS[action] ?? action}"`));
  report.equal('account/policy.json has every action of the run', lacking.sort(), []);
}
