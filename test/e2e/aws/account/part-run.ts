/** Takes one part from its deployment through its checks to its removal. */
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Cloud } from '../cloud.js';
import { Environment } from '../environment.js';
import { saveLogs } from '../logs.js';
import { type Line, Report, type Timed } from '../report.js';
import { Stack } from '../stack.js';
import type { Planned } from './plan.js';
import { remove } from './removal.js';

const CHECKS_LIMIT_MS = 25 * 60_000;
const LOGS_LIMIT_MS = 60_000;
const DEPLOYS = 'its stack deploys';
const COMPLETES = 'its checks run to their end';
const INTERRUPTED = 'the run was interrupted';

export interface PartResult {
  readonly lines: readonly Line[];
  /** The times that are measured without a limit, and so are no checks. */
  readonly times: readonly Timed[];
  readonly isRemoved: boolean;
}

/** Prints the progress of a part. */
export const printerOf = (name: string) => (line: string) => console.log(`${name.padEnd(9)}${line}`);

/**
 * Never rejects. A deployment in progress always ends first, or its stack could appear after the removal.
 * @param interrupted resolves at Ctrl-C
 */
export async function runPart(cloud: Cloud, planned: Planned, interrupted: Promise<void>): Promise<PartResult> {
  const { part, stackName } = planned;
  let print = printerOf(part.name);
  const report = new Report((line) => print(line));
  const world = new Environment(cloud, report);
  const why = (await deploy(world, planned)) ? await check(world, planned, interrupted) : 'its stack did not deploy';
  for (const name of part.checks) if (!report.has(name)) report.unchecked(name, why);

  // Abandoned checks go on, and fail as their stack disappears. That says nothing about Tenure.
  const lines = [...report.lines];
  const times = report.times.filter(({ limitMs }) => limitMs === undefined);
  print = () => {};
  if (report.failed) await Promise.race([keepLogs(cloud, stackName), sleep(LOGS_LIMIT_MS, undefined, { ref: false })]);
  const removal = new Report(printerOf(part.name));
  const isRemoved = await remove(new Environment(cloud, removal), part, stackName);
  return { lines: [...lines, ...removal.lines], times, isRemoved };
}

/** The result of a part whose turn comes after an interruption. */
export function skipPart({ part }: Planned): PartResult {
  const lines = [DEPLOYS, ...part.checks].map((what): Line => ({ outcome: 'unchecked', what, detail: INTERRUPTED }));
  return { lines, times: [], isRemoved: true };
}

/** The functions' logs go with their stack. */
async function keepLogs(cloud: Cloud, stackName: string): Promise<void> {
  try {
    const { functions } = await Stack.of(cloud, stackName);
    await saveLogs(cloud.account, functions, join(cloud.folder, 'functions'));
  } catch (error) {
    console.log(`The logs of ${stackName} were not saved: ${(error as Error).message}`);
  }
}

async function deploy({ cloud, report }: Environment, { stackName, assembly }: Planned): Promise<boolean> {
  report.log(`cdk deploy ${stackName} ...`);
  try {
    await cloud.cdk('deploy', ['--require-approval', 'never', '--app', assembly], { stackName });
    return report.check(DEPLOYS, true);
  } catch (error) {
    return report.check(DEPLOYS, false, (error as Error).message);
  }
}

/** @returns the reason for any check that has no result */
async function check(world: Environment, { part, stackName }: Planned, interrupted: Promise<void>): Promise<string> {
  const { cloud, report } = world;
  const run = async () => {
    await part.run(world, { stack: await Stack.of(cloud, stackName), outputs: await cloud.outputsOf(stackName) });
    return 'an earlier step did not get that far';
  };
  const timeout = async () => {
    await sleep(CHECKS_LIMIT_MS, undefined, { ref: false });
    throw new Error(`They took over ${CHECKS_LIMIT_MS / 60_000} minutes.`);
  };
  try {
    return await Promise.race([interrupted.then(() => INTERRUPTED), run(), timeout()]);
  } catch (error) {
    report.check(COMPLETES, false, error instanceof Error ? error.stack : error);
    return 'an earlier step failed';
  }
}
