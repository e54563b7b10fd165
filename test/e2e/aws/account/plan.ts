/** Says what the run for an account would create, what that costs, and what it leaves out. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { dollars } from '../../../support/costs.js';
import type { SCENARIOS, ScenarioName } from '../scenarios.js';
import type { Pace } from './concurrency.js';
import type { Part } from './part.js';

type Scenario = (typeof SCENARIOS)[ScenarioName];

/** The emulator's scenarios whose subject a part checks. A test requires each scenario to be here or in `LEFT_OUT`. */
export const COVERED: readonly Scenario[] = [
  'first leader',
  'crash',
  'events',
  'scheduled jobs, from the packed package',
  'a container as a job, from the packed package',
  'the run for an account',
  'the run for an account, when it fails or is interrupted',
];

/** Why each other scenario is skipped, wholly or in part. */
export const LEFT_OUT: Readonly<Partial<Record<Scenario, string>>> = {
  'leaderOnly() with a queue, a stream and asynchronous events':
    'it needs a stack of its own, with a queue, a stream and three functions',
  'an upgrade from the last release, and a rollback': 'it needs a build of that release',
  relay: 'its limits on the time between two reads assume a table on the same machine',
  'lost timers and events': 'a leader is killed from outside, by its process in the emulator',
  'hand-over, crash release, scheduled mode': 'only the hand-over runs: the others need another stack, or an ECS task',
  poison: 'a leader is killed from outside, by its process in the emulator',
  "an operator's pause, resume and removal": 'it creates an IAM user, and switches off the ticks and rules',
  'update and destroy': 'the account is compared before and after, which nobody else may use meanwhile',
  'lease API, standby counter': 'only the lease API runs, without the Python client',
  'elections that share a table': 'it writes false metrics, and needs a second deployment',
  'a cluster': 'its members are processes that the test starts and kills',
  'a cell': 'its load balancer and its tasks cost money by the hour, and its image needs Docker',
  'printed tables, without the CDK': 'its stacks and tables have fixed names',
  'the contract tests on an account': 'they have their own command, `npm run contract:aws`',
  "the README's steps, from a fresh clone": 'they bootstrap the account, and their stack has a fixed name',
  'a lock for each order, from the packed package': 'only the lock and its grant run: no holder is killed or paused',
  'Python and Node under one lock, and a Python job, from the packed package':
    'only the HTTP lock and the job run, without the Python client: no holder is killed or paused',
  'the check of a job on servers': 'it needs a stack of its own, and a host that the test runs',
  'a preferred service, with a function as its fallback': 'its task is a process that the test starts and kills',
};

/** A part whose app has been synthesised. */
export interface Planned {
  readonly part: Part;
  readonly stackName: string;
  readonly assembly: string;
}

/** @param where the account and the Region */
export function describePlan(planned: readonly Planned[], where: string, { isInTurn, why }: Pace): string {
  const minutes = 30 + (isInTurn ? 20 * (planned.length - 1) : 0);
  const total = (key: keyof Part['cost']) => dollars(planned.reduce((sum, { part }) => sum + part.cost[key], 0));
  return [
    `This creates these stacks in ${where}, and removes them at the end:`,
    ...planned.flatMap((one) => [`  ${one.stackName}`, ...resourcesOf(one)]),
    'Bundles stay in the bucket of `cdk bootstrap`.',
    '\nThese scenarios of the emulator are left out:',
    ...Object.entries(LEFT_OUT).map(([name, why]) => `  ${name}: ${why}`),
    `\n${why}, so the parts run ${isInTurn ? 'in turn' : 'side by side'}.`,
    `The run should take under ${minutes} minutes, and cost at most ${total('run')} at the prices of us-east-1.`,
    `Left behind, the stacks would cost ${total('month')} a month.`,
  ].join('\n');
}

interface Resource {
  readonly Type: string;
  readonly DeletionPolicy?: string;
}

export function readResources({ assembly, stackName }: Planned): Record<string, Resource> {
  return JSON.parse(readFileSync(join(assembly, `${stackName}.template.json`), 'utf8')).Resources;
}

/** The logical ids of the resources that would outlive the stack, or block its deletion. */
export function keptBy(planned: Planned): string[] {
  const isKept = (resource: Resource) =>
    (resource.DeletionPolicy ?? 'Delete') !== 'Delete' ||
    JSON.stringify(resource).includes('"DeletionProtectionEnabled":true');
  return Object.entries(readResources(planned)).flatMap(([id, resource]) => (isKept(resource) ? [id] : []));
}

function resourcesOf(planned: Planned): string[] {
  const counts = new Map<string, number>();
  for (const { Type } of Object.values(readResources(planned))) counts.set(Type, (counts.get(Type) ?? 0) + 1);
  return [...counts].map(([type, count]) => `    ${String(count).padStart(2)} ${type}`);
}
