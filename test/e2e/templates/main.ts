/** The suite `templates`: deploys what `tenure template` writes to the AWS emulator, with IAM enforced. */
import { copyFileSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { isolateFromAws } from '../../../lib/local/engine/isolate-from-aws.js';
import { Cloud } from '../aws/cloud.js';
import { startEmulator } from '../aws/emulator.js';
import { inventory } from '../aws/inventory.js';
import { stopAll } from '../aws/processes.js';
import { Report } from '../aws/report.js';
import { query, texts } from '../aws/signed.js';
import { pack, ROOT } from '../package/packed.js';
import { cloudFormation } from './cloudformation.js';
import { election } from './election.js';
import { containerJob, functionJobs } from './jobs.js';
import { oldestProvider } from './oldest-provider.js';
import { Project } from './project.js';
import { repository } from './repository.js';
import { secondDay } from './second-day.js';
import { plans, settings } from './settings.js';
import { configureTools, installTools, PROVIDERS, type Tools } from './tools.js';
import { follow, runTutorialJob } from './tutorial.js';

/** Each part has its own emulator and project. Name parts as arguments to run only those. */
const PARTS = {
  'first-day': { provider: PROVIDERS.recent, steps: firstDay },
  'second-day': { provider: PROVIDERS.recent, steps: secondDay },
  'oldest-provider': { provider: PROVIDERS.oldest, steps: oldestProvider },
};
/** The parts mostly wait for the provider. This one takes longer than the others together, and runs beside them. */
const LONGEST = 'second-day';

async function run(report: Report, folder: string, chosen: readonly string[]): Promise<void> {
  const names = Object.keys(PARTS);
  const unknown = chosen.find((name) => !names.includes(name));
  if (unknown !== undefined) throw new Error(`A part must be one of ${names.join(', ')}, but is ${unknown}.`);
  const wanted = names.filter((name) => chosen.length === 0 || chosen.includes(name));

  // Two parts must not install the same tool, or pack the clone, at the same time.
  const tools = new Map<string, Tools>();
  for (const name of wanted) tools.set(name, await installTools(PARTS[name].provider, (line) => report.log(line)));
  report.log('npm pack ...');
  const { file: tarball } = await pack(ROOT, folder);

  const oneByOne = async (parts: readonly string[]): Promise<void> => {
    for (const name of parts)
      await report.scenario(name, () => runPart(name, report, tools.get(name)!, tarball, join(folder, name)));
  };
  await Promise.all([
    oneByOne(wanted.filter((name) => name === LONGEST)),
    oneByOne(wanted.filter((name) => name !== LONGEST)),
  ]);
}

async function runPart(name: string, report: Report, tools: Tools, tarball: string, folder: string): Promise<void> {
  const emulator = await startEmulator(tools.python, folder);
  try {
    const cloud = await Cloud.open(emulator, folder);
    const project = new Project(cloud, report, configureTools(tools, join(folder, 'tools')));
    copyFileSync(tarball, join(project.folder, basename(tarball)));
    await PARTS[name].steps(project);
  } finally {
    await emulator.stop();
  }
}

async function firstDay(project: Project): Promise<void> {
  const { cloud, report } = project;
  const before = await everythingIn(cloud);
  await follow(project, 'modules');
  await repository(project);
  await follow(project, 'function');
  await project.addSuite();
  await follow(project, 'deploy');

  const state = project.state();
  // These mostly wait for ticks and leases. Only the first plans or applies.
  await Promise.all([
    report
      .scenario('plans', () => plans(project, state))
      .then(() => report.scenario('an election', () => election(project, state))),
    report.scenario('the settings as deployed', () => settings(project, state)),
    report.scenario("the tutorial's job", () => runTutorialJob(project, state)),
    report.scenario('function jobs', () => functionJobs(project, state)),
    report.scenario('a container job', () => containerJob(project, state)),
    report.scenario('cfn-lint and SAM', () => cloudFormation(project, state)),
  ]);
  report.unchecked('an alarm fires and notifies its topic', 'the emulator extracts no metrics from logs');
  report.unchecked("a key's policy and grants suffice", 'the emulator encrypts nothing');

  const removedAt = Date.now();
  await follow(project, 'remove');
  report.equal("the manual's steps remove everything", await everythingIn(cloud, removedAt), before);
}

async function everythingIn(cloud: Cloud, removedAt?: number): Promise<string[]> {
  const policies = await query(cloud.account, 'iam', '2010-05-08', { Action: 'ListPolicies', Scope: 'Local' });
  return [...(await inventory(cloud, removedAt)), ...texts(policies, 'Arn')];
}

isolateFromAws();
const folder = mkdtempSync(join(tmpdir(), 'tenure-templates-'));
const report = new Report();
await report.scenario('templates', () => run(report, folder, process.argv.slice(2)));
await stopAll();
if (report.failed) console.log(`\nThe projects and the logs are in ${folder}`);
else rmSync(folder, { recursive: true, force: true });
report.close();
process.exitCode = report.failed ? 1 : 0;
