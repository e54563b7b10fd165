/** Every way of running work in Lambda that the manual offers, and what it promises for each fault. */
import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { Duration, type Stack } from 'aws-cdk-lib';
import { AttributeType, TableV2 } from 'aws-cdk-lib/aws-dynamodb';
import type { Function as LambdaFunction } from 'aws-cdk-lib/aws-lambda';
import { Schedule, ScheduleExpression } from 'aws-cdk-lib/aws-scheduler';
import { LambdaInvoke } from 'aws-cdk-lib/aws-scheduler-targets';
import { ScheduledJob, ServerlessElection } from 'tenure/cloud';
import { transformSam } from '../../support/account/sam.js';
import { scratchFolder } from '../../support/account/scratch.js';
import { synthesise } from '../../support/account/synthesis.js';
import type { Assembly } from '../../support/account/template.js';
import { MINUTE } from '../../support/account/timeline.js';
import { ROOT, read } from '../../support/markdown.js';
import type { FaultName } from './function-faults.js';
import { type Expectation, once, type SetUp } from './scenario.js';
import { bundle, ownFunction, program } from './user-code.js';

export interface FunctionSetUp extends SetUp {
  /** The time between runs. Continuous work has none. */
  readonly periodMs?: number;
  /** The starts of the titles of the widgets that must have data. */
  readonly widgets: readonly string[];
  readonly promises: Readonly<Record<FaultName, Expectation>>;
  /** What follows if only one of its candidates is broken. Absent if it has one function. */
  readonly oneOfSeveral?: Readonly<Partial<Record<FaultName, Expectation>>>;
}

const HOUR = 60 * MINUTE;
const LEADER_WIDGETS = ['Has a leader', 'Term', 'Candidates per minute', 'Elections', 'Liveness', 'Functions: errors'];
const HEARTBEAT_WIDGETS = [...LEADER_WIDGETS, 'Heartbeat latency', 'Lease left'];

const fires = (alarm: string, minutes: number): Expectation => ({ alarm, minutes });

/** Adds a table for the work of these functions. */
function giveWork(stack: Stack, functions: readonly LambdaFunction[], { isContinuous = false } = {}): void {
  const table = new TableV2(stack, 'Work', { partitionKey: { name: 'id', type: AttributeType.STRING } });
  for (const fn of functions) {
    fn.addEnvironment('WORK_TABLE', table.tableName);
    if (isContinuous) fn.addEnvironment('CONTINUOUS', 'true');
    table.grant(fn, 'dynamodb:UpdateItem');
  }
}

const stackOf = (name: string, fill: (stack: Stack) => unknown) => once(() => synthesise(name, fill));

function heartbeaters(stack: Stack, mode: 'always' | 'scheduled'): void {
  const work = { entry: program('work') };
  const election = new ServerlessElection(stack, 'Billing', { election: 'billing', candidates: 2, mode, work });
  const functions = election.heartbeaters.map((one) => one.function as LambdaFunction);
  giveWork(stack, functions, { isContinuous: mode === 'always' });
}

function listed(stack: Stack, name: string, mode: 'always' | 'scheduled', timeout: Duration): void {
  const functions = ['a', 'b'].map((id) => ownFunction(stack, `Own-${id}`, name, timeout));
  const candidates = functions.map((fn) => ({ function: fn, id: fn.node.id, mode }));
  new ServerlessElection(stack, 'Billing', { election: 'billing', candidates });
  giveWork(stack, functions, { isContinuous: mode === 'always' });
}

/** Without a timeout, the function has Lambda's 3 s, which is less than a lease. */
function hourly(stack: Stack, timeout?: Duration, candidate?: string): void {
  const fn = ownFunction(stack, 'Remind', 'leader-only', timeout);
  const election = new ServerlessElection(stack, 'Billing', { election: 'billing', candidates: 0 });
  election.connect(fn, { candidate, invokedEvery: Duration.hours(1) });
  const target = new LambdaInvoke(fn, { deadLetterQueue: election.deadLetterQueue });
  new Schedule(stack, 'EveryHour', { schedule: ScheduleExpression.rate(Duration.hours(1)), target });
  giveWork(stack, [fn]);
}

export const jobStack = (name: string, schedule: string, timeZone?: string): (() => Assembly) =>
  stackOf(name, (stack) => {
    const work = { entry: program('work') };
    giveWork(stack, [new ScheduledJob(stack, 'Report', { job: 'report', work, schedule, timeZone }).function]);
  });

/** The template is the example, around the output of `tenure table print`. */
function samExample(): Assembly {
  const print = ['--import', 'tsx', 'bin/tenure.ts', 'table', 'print', '--json', '--grant', 'candidate=billing'];
  const printed = execFileSync(process.execPath, print, { cwd: ROOT, encoding: 'utf8' });
  const folder = scratchFolder();
  bundle('leader-only', join(folder, 'billing/index.mjs'));
  return transformSam('Sam', read('examples/sam-template.yaml'), JSON.parse(printed), folder);
}

/** Lambda's own count of errors shows what a dead process cannot report. */
const IN_ANY_ELECTION = {
  throws: fires('workFailed', 2),
  crashes: fires('candidateErrors', 2),
  doesNotLoad: fires('candidateErrors', 2),
};

const CONTINUOUS = {
  kind: 'election',
  widgets: HEARTBEAT_WIDGETS,
  promises: {
    ...IN_ANY_ELECTION,
    hangs: fires('workFailed', 16),
    permission: fires('candidateErrors', 2),
    trigger: fires('noTick', 8),
  },
  oneOfSeveral: { ...IN_ANY_ELECTION, doesNotLoad: fires('noStandby', 7) },
} as const;

const EACH_MINUTE = {
  ...CONTINUOUS,
  periodMs: MINUTE,
  widgets: LEADER_WIDGETS,
  oneOfSeveral: { ...CONTINUOUS.oneOfSeveral, hangs: fires('workFailed', 16) },
} as const;

const HOURLY = {
  kind: 'election',
  periodMs: HOUR,
  widgets: ['Has a leader', 'Term', 'Elections', 'Functions: errors'],
  promises: { ...CONTINUOUS.promises, trigger: fires('notInvoked', 23) },
} as const;

export const ALWAYS: FunctionSetUp = {
  ...CONTINUOUS,
  name: 'always',
  assembly: stackOf('Always', (stack) => heartbeaters(stack, 'always')),
};

export const SCHEDULED: FunctionSetUp = {
  ...EACH_MINUTE,
  name: 'scheduled',
  assembly: stackOf('Scheduled', (stack) => heartbeaters(stack, 'scheduled')),
};

export const JOB: FunctionSetUp = {
  name: 'job',
  kind: 'job',
  periodMs: 5 * MINUTE,
  widgets: [],
  assembly: jobStack('Job', '*/5 * * * *'),
  promises: {
    throws: fires('failed', 3),
    hangs: fires('failed', 17),
    crashes: fires('failed', 4),
    doesNotLoad: fires('failed', 3),
    permission: fires('didNotRun', 8),
    trigger: fires('didNotRun', 8),
  },
};

export const FUNCTION_SET_UPS: readonly FunctionSetUp[] = [
  ALWAYS,
  {
    ...CONTINUOUS,
    name: 'own',
    assembly: stackOf('Own', (stack) => listed(stack, 'own-function', 'always', Duration.minutes(15))),
  },
  SCHEDULED,
  {
    ...EACH_MINUTE,
    name: 'listed',
    assembly: stackOf('Listed', (stack) => listed(stack, 'leader-only', 'scheduled', Duration.minutes(1))),
  },
  { ...HOURLY, name: 'hourly', assembly: stackOf('Hourly', (stack) => hourly(stack, Duration.minutes(1), 'remind')) },
  { ...HOURLY, name: 'defaults', assembly: stackOf('Defaults', (stack) => hourly(stack)) },
  {
    name: 'SAM',
    kind: 'SAM',
    periodMs: HOUR,
    widgets: [],
    assembly: once(samExample),
    promises: {
      throws: fires('failed', 3),
      hangs: fires('failed', 3),
      crashes: fires('failed', 3),
      doesNotLoad: fires('failed', 3),
      permission: fires('failed', 3),
      trigger: fires('didNotRun', 8),
    },
  },
  JOB,
];
