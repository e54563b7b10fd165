/**
 * `--aws`: checks Tenure in a real account. It prints the resources and their cost, runs the parts of `account/` in
 * temporary stacks, always removes those, and ends with a report that is safe to paste.
 */
import { randomBytes } from 'node:crypto';
import { appendFileSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { packageRoot } from '../../../lib/base/package-root.js';
import { watchNpmParent } from '../../../lib/local/process/npm-parent.js';
import { readPace, runAtPace } from './account/concurrency.js';
import type { Part } from './account/part.js';
import { printerOf, runPart, skipPart } from './account/part-run.js';
import { describePlan, keptBy, type Planned, readResources } from './account/plan.js';
import { findStack, remove } from './account/removal.js';
import { privateWords, summarise } from './account/summary.js';
import { Cloud } from './cloud.js';
import { Environment } from './environment.js';
import { stopAll } from './processes.js';
import { type Line, Report } from './report.js';

export interface AwsOptions {
  readonly region: string;
  /** An AWS profile. Default: the environment's credentials. */
  readonly profile?: string | undefined;
  readonly parts: readonly Part[];
  /** Distinguishes this run's stacks. Default: random. */
  readonly id?: string | undefined;
  /** Whether to remove the stacks of `id`, and do nothing else. */
  readonly remove: boolean;
  /** Whether to change anything, instead of only printing the plan. */
  readonly yes: boolean;
}

interface Run {
  readonly cloud: Cloud;
  readonly parts: readonly Part[];
  /** Such as `e2e-1f3a9c`. */
  readonly name: string;
  /** The command that removes its stacks. */
  readonly removal: string;
  readonly yes: boolean;
}

const stackOf = ({ name }: Run, part: Part): string => `Tenure-${name}-${part.name}`;

/** Ends the process, with 1 if a check failed, or the run was interrupted or could not start. */
export async function runOnAws(options: AwsOptions): Promise<never> {
  const { region, profile, id = randomBytes(3).toString('hex'), yes } = options;
  const folder = mkdtempSync(join(tmpdir(), 'tenure-e2e-'));
  const account = `--region ${region}${profile === undefined ? '' : ` --profile ${profile}`}`;
  const run: Run = {
    cloud: Cloud.ofAws(folder, region, profile),
    parts: options.parts,
    name: `e2e-${id}`,
    removal: `npm run e2e -- --aws ${account} --id ${id} --remove --yes`,
    yes,
  };
  let isGood = false;
  try {
    refuseOtherEndpoints(process.env, run.cloud);
    isGood = await (options.remove ? removeAll(run) : checkAll(run));
  } catch (error) {
    console.error(`${(error as Error).message}\nNothing was created.`);
  }
  await stopAll();
  if (isGood) rmSync(folder, { recursive: true, force: true });
  // Abandoned checks may still be waiting, and would keep the process alive.
  return new Promise(() => process.stdout.write('', () => process.exit(isGood ? 0 : 1)));
}

/** With a local engine's endpoint, the checks would look for the account's table on this machine. */
function refuseOtherEndpoints(env: NodeJS.ProcessEnv, { isEmulated }: Cloud): void {
  const prefix = isEmulated ? 'AWS_ENDPOINT_URL_' : 'AWS_ENDPOINT_URL';
  const set = Object.keys(env).filter((name) => name.startsWith(prefix) && env[name]);
  if (set.length > 0) throw new Error(`Every service must be the account's own. Unset ${set.join(' and ')}.`);
}

async function removeAll(run: Run): Promise<boolean> {
  const { cloud, parts } = run;
  console.log(`This removes ${parts.map((part) => stackOf(run, part)).join(', ')} from ${cloud.account.region}.`);
  if (!run.yes) {
    console.log('Nothing was removed. Add --yes to start.');
    return true;
  }
  const one = (part: Part) =>
    remove(new Environment(cloud, new Report(printerOf(part.name))), part, stackOf(run, part));
  return (await Promise.all(parts.map(one))).every(Boolean);
}

async function checkAll(run: Run): Promise<boolean> {
  const { cloud } = run;
  const account = await bootstrappedAccount(cloud);
  const planned = await Promise.all(run.parts.map((part) => plan(run, part)));
  const pace = await readPace(cloud.lambda);
  console.log(describePlan(planned, `account ${account}, ${cloud.account.region}`, pace));
  if (!run.yes) {
    console.log('\nNothing was created. Add --yes to start.');
    return true;
  }
  console.log(`If this process is killed, remove them with: ${run.removal}\n`);

  const startedAt = performance.now();
  const own = new Report(printerOf('run'));
  const interrupted = interruption(own);
  const runs = planned.map((one) => async () => (own.failed ? skipPart(one) : runPart(cloud, one, interrupted)));
  const results = await runAtPace(pace, runs);
  const sections = new Map(results.map(({ lines }, at) => [planned[at]!.part.name, lines]));
  if (own.lines.length > 0) sections.set('run', own.lines);

  const isGood = [...sections.values()].flat().every(({ outcome }) => outcome !== 'failed');
  if (!isGood) console.log(`\nThe logs of the CDK, and those of a failed part's functions, are in ${cloud.folder}`);
  if (results.some(({ isRemoved }) => !isRemoved)) console.log(`Resources may be left, and cost money: ${run.removal}`);
  const templates = JSON.stringify(planned.map(readResources));
  const times = results.flatMap((result) => result.times);
  printSummary(cloud, sections, performance.now() - startedAt, { templates, times });
  return isGood;
}

async function bootstrappedAccount(cloud: Cloud): Promise<string | undefined> {
  const { region } = cloud.account;
  const toolkit = await findStack(cloud, 'CDKToolkit').catch((error: Error) => {
    throw new Error(`CloudFormation in ${region} cannot be read. Check the credentials: ${error.message}`);
  });
  if (toolkit === undefined) {
    const command = `npx cdk bootstrap aws://ACCOUNT/${region}`;
    throw new Error(`${region} has no stack CDKToolkit. Run \`${command}\` first, with the same profile.`);
  }
  return toolkit.StackId?.split(':')[4];
}

async function plan(run: Run, part: Part): Promise<Planned> {
  const { cloud } = run;
  const stackName = stackOf(run, part);
  if (await findStack(cloud, stackName)) {
    throw new Error(`The stack ${stackName} exists. Choose another --id, or remove it: ${run.removal}`);
  }
  const planned = {
    part,
    stackName,
    assembly: await cloud.synth(part.app, { ...part.context?.(run.name, cloud), stackName }),
  };
  const kept = keptBy(planned);
  if (kept.length > 0) throw new Error(`${stackName} could not be removed: it retains or protects ${kept.join(', ')}.`);
  return planned;
}

/** Resolves at the first signal or uncaught error. From now on, neither ends the process before the stacks are removed. */
function interruption(report: Report): Promise<void> {
  // A closed terminal or pipe.
  for (const stream of [process.stdout, process.stderr]) stream.on('error', () => {});
  return new Promise((resolve) => {
    const stop = (why: unknown) => {
      if (report.failed) return;
      report.check('the run is not interrupted', false, why);
      report.log('Removing the stacks, each once its deployment has ended. Please wait.');
      resolve();
    };
    for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) process.on(signal, () => stop(signal));
    process.on('uncaughtException', stop);
    watchNpmParent(() => stop('npm is gone'));
  });
}

function printSummary(
  cloud: Cloud,
  sections: ReadonlyMap<string, readonly Line[]>,
  ms: number,
  more: Parameters<typeof summarise>[3],
): void {
  const { version } = JSON.parse(readFileSync(join(packageRoot(), 'package.json'), 'utf8')) as { version: string };
  const where = cloud.isEmulated ? 'the emulator' : `AWS, ${cloud.account.region}`;
  const heading = `Tenure ${version} on ${where}, Node ${process.versions.node}, ${Math.ceil(ms / 60_000)} min`;
  const summary = summarise(heading, sections, privateWords(cloud.env()), more);
  console.log(`\nThe report from here on is safe to paste. The lines above are not.\n\n${summary}`);
  const page = process.env.GITHUB_STEP_SUMMARY;
  if (page && !cloud.isEmulated) appendFileSync(page, `~~~~\n${summary}\n~~~~\n`);
}
