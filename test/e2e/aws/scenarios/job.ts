/** `ScheduledJob`, from the packed package in a new app. */
import { cpSync, mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { Subprocess } from '../../../../lib/local/process/subprocess.js';
import { add, emptyProject, MANIFEST, pack, ROOT } from '../../package/packed.js';
import type { Environment } from '../environment.js';
import { linesOf } from '../logs.js';
import { type DeployedFunction, Stack } from '../stack.js';
import type { DeployedApp } from './deployed-app.js';

const STACK = 'Tenure-jobs';
const MINUTE_MS = 60_000;
/** Enough for several ticks on a busy machine. */
const LIMIT_MS = 6 * MINUTE_MS;
const POLL_MS = 3_000;

export const deployJobs = (world: Environment): Promise<DeployedApp> => deployPacked(world, 'job', STACK);

/**
 * @param app a folder in `test/e2e/aws`, whose `app.mjs` has the stack. It may import the installed package's `./examples`
 * @param more further packages to install. With `tsx`, the app can import TypeScript
 * @param prepare runs in the app's folder before the deployment
 */
export async function deployPacked(
  { cloud, report }: Environment,
  app: string,
  stackName: string,
  more: readonly string[] = [],
  prepare?: (project: string) => Promise<void>,
): Promise<DeployedApp> {
  const folder = join(cloud.folder, app);
  mkdirSync(folder);
  report.log('npm pack, and npm install in a new app ...');
  const { file } = await pack(ROOT, folder);
  const project = emptyProject(join(folder, 'app'));
  const names = ['aws-cdk-lib', 'constructs', 'esbuild', ...more];
  const peers = names.map((name) => `${name}@${MANIFEST.devDependencies[name]}`);
  await add(project, file, ...peers);
  cpSync(join(ROOT, 'test', 'e2e', 'aws', app), project, { recursive: true });
  cpSync(join(project, 'node_modules', 'tenure', 'examples'), join(project, 'examples'), { recursive: true });
  await prepare?.(project);
  report.log(`cdk deploy ${stackName} ...`);
  const command = more.includes('tsx') ? 'node --import tsx app.mjs' : 'node app.mjs';
  await cloud.cdk('deploy', ['--require-approval', 'never', '--app', command], { stackName }, project);
  return {
    stack: await Stack.of(cloud, stackName),
    outputs: await cloud.outputsOf(stackName),
    destroy: () => cloud.destroy(stackName),
  };
}

export async function jobs(world: Environment, { stack, outputs }: DeployedApp): Promise<void> {
  const { cloud, report } = world;
  const functionOf = (job: string) => stack.functions.find(({ name }) => name === outputs[`${job}Function`])!;
  const [healthy, broken] = [functionOf('healthy'), functionOf('broken')];
  const types = (await cloud.resourcesOf(STACK)).map(({ ResourceType = '' }) => ResourceType);
  report.equal('each job has two alarms', types.filter((type) => type === 'AWS::CloudWatch::Alarm').length, 4);

  const [first] = periodsIn(await logWith(world, healthy, 'a run', (log) => log.includes('Run: done')));
  report.check('the tick alone starts a run, at a whole minute', first! % MINUTE_MS === 0, first);

  // The next firing is delivered three times at once, besides its own tick. Then the first one comes again.
  const next = (Math.floor(Date.now() / MINUTE_MS) + 1) * MINUTE_MS;
  const deliver = (at: number) => cloud.invoke<{ ran: boolean }>(healthy.name, { time: new Date(at).toISOString() });
  await sleep(Math.max(0, next - Date.now()));
  await Promise.all([next, next, next].map(deliver));
  report.equal('a late delivery runs nothing', (await deliver(first!)).result.ran, false);
  const log = await logWith(world, healthy, 'the next run', (text) => periodsIn(text).includes(next));
  const periods = periodsIn(log);
  // The emulator does not fill in a tick's scheduled time, so only a firing that is delivered here is sure to run.
  report.equal(`each of ${periods.length} firings ran once`, periods, [...new Set(periods)]);
  report.check('the healthy job reports no failure', /"JobFailed":0/.test(log) && !/"JobFailed":1/.test(log), log);

  const failures = await logWith(world, broken, 'a failure', (text) => text.includes('"JobFailed":1'));
  report.check('the broken job logs its error and stack', /out of paper\.\\n\s+at /.test(failures), failures);

  const operator = await cloud.userWith('job-operator', outputs.OperatorPolicy!);
  const set = ['checkpoint', 'set', 'healthy', '4711', '--yes', '--table', outputs.TableName!];
  const args = ['--import', 'tsx', join(ROOT, 'bin', 'tenure.ts'), ...set];
  const command = new Subprocess(process.execPath, args, { cwd: ROOT, env: operator.env() });
  report.check("the operator's role sets the checkpoint", (await command.closed).code === 0, command.output);
  const resumed = await logWith(world, healthy, 'a run from the checkpoint', (text) => text.includes('from 4711'));
  report.check('the job resumes from it, without a failure', !/"JobFailed":1/.test(resumed), resumed);
}

const periodsIn = (log: string): number[] =>
  [...log.matchAll(/work for (\S+Z)/g)].map(([, time]) => Date.parse(time!)).sort((a, b) => a - b);

export async function logWith(
  { cloud }: Environment,
  { logGroup }: DeployedFunction,
  what: string,
  holds: (log: string) => boolean,
): Promise<string> {
  for (const end = performance.now() + LIMIT_MS; ; await sleep(POLL_MS)) {
    const log = (await linesOf(cloud.account, logGroup)).map(({ message }) => message).join('\n');
    if (holds(log)) return log;
    if (performance.now() > end) throw new Error(`The log ${logGroup} never showed ${what}:\n${log}`);
  }
}
