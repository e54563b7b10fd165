/**
 * `--aws`: an election in a real account, in a stack of its own. It says what it makes and costs, elects, lets a leader die,
 * hands over, and takes all away again, whatever happened meanwhile.
 */
import { randomBytes } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { DescribeStacksCommand } from '@aws-sdk/client-cloudformation';
import { watchNpmParent } from '../../../lib/local/process/npm-parent.js';
import { DEMO_STACK, dollars, PRICES } from '../../support/costs.js';
import { Cloud, type Context } from './cloud.js';
import type { Report } from './report.js';
import { chain } from './scenarios/chain.js';
import { firstByTick } from './scenarios/first-leader.js';
import { handOver } from './scenarios/hand-over.js';
import { APP, leaderDies } from './scenarios/shared-table.js';
import type { SCENARIOS } from './scenarios.js';
import { type Deployed, World } from './world.js';

/** Why the others are left out, by their names. */
const LEFT_OUT: Readonly<Record<Exclude<(typeof SCENARIOS)[number], 'first leader' | 'crash' | 'events'>, string>> = {
  relay: 'its five minutes are checked by the logs, which are read in the emulator',
  'lost notices and events': 'a leader is killed from outside, by its process in the emulator',
  'hand over, proof of death, duty':
    'only the hand over is tried: the others are of another stack, or need an ECS task',
  poison: 'a leader is killed from outside, by its process in the emulator',
  'update and destroy': 'the account is compared before and after, which nobody else may use meanwhile',
  'lease API, roll call': 'its function URL is asked by the path that it has in the emulator',
  'elections that share a table': 'logs and metrics are read and written in the emulator',
  'a cluster': 'its members run with the credentials of a role that the emulator gives out',
  'a cell': 'its load balancer and its tasks cost money by the hour, and its image needs Docker',
};

/** Which account. */
export interface AwsOptions {
  readonly region: string;
  /** Of the AWS configuration. Default: the credentials of the environment. */
  readonly profile?: string | undefined;
  /** Whether to begin, and not only to say what would be done. */
  readonly yes: boolean;
}

export async function runOnAws(report: Report, folder: string, { region, profile, yes }: AwsOptions): Promise<void> {
  const cloud = Cloud.ofAws(folder, region, profile);
  const election = `e2e-${randomBytes(3).toString('hex')}`;
  const context = {
    stackName: `Tenure-${election}`,
    elections: `${election}=${election}-1,${election}-2,${election}-3`,
  };
  await announce(cloud, context, region);
  if (!yes) return console.log('\nNothing was made. Add --yes to begin.');
  const interrupted = new Promise<never>((_, reject) => {
    const stop = () => {
      console.error(`\n${context.stackName} is taken away. If this process is killed now, it stays, and costs money.`);
      reject(new Error('the run was interrupted'));
    };
    for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) process.on(signal, stop);
    watchNpmParent(stop);
  });
  const world = new World(cloud, report);
  const deploying = world.deploy(election, context, APP);
  try {
    await Promise.race([deploying.then((deployed) => scenarios(world, deployed)), interrupted]);
  } catch (error) {
    report.check('the run gets to its end', false, error instanceof Error ? error.stack : error);
  } finally {
    await deploying.catch(() => {}); // a deploy that is under way comes to its end first
    await takeAway(world, context);
  }
}

/** Says what will be made, where, and what it costs at most. */
async function announce(cloud: Cloud, context: Context, region: string): Promise<void> {
  const { Stacks = [] } = await cloud.formation
    .send(new DescribeStacksCommand({ StackName: 'CDKToolkit' }))
    .catch((error: Error) => {
      throw new Error(
        `The account must be prepared by \`npx cdk bootstrap\`, but its stack cannot be read: ${error.message}`,
      );
    });
  const account = Stacks[0]?.StackId?.split(':')[4];
  await cloud.cdk('synth', ['--quiet', '--app', APP], context);
  const template = join(cloud.folder, `cdk.out-synth-${context.stackName}`, `${context.stackName}.template.json`);
  const { Resources } = JSON.parse(readFileSync(template, 'utf8')) as { Resources: Record<string, { Type: string }> };
  const counts = new Map<string, number>();
  for (const { Type } of Object.values(Resources)) counts.set(Type, (counts.get(Type) ?? 0) + 1);
  const looks = 20 * 3600 * PRICES.read;
  console.log(`This makes the stack ${context.stackName} in account ${account}, ${region}, and removes it at the end:`);
  console.log([...counts].map(([type, count]) => `  ${String(count).padStart(2)} ${type}`).join('\n'));
  console.log(
    'Beside it, for its time: a queue and a rule that hear its events. Bundles stay in the bucket of `cdk bootstrap`.',
  );
  console.log(
    `It takes some ten minutes, and costs ${dollars(DEMO_STACK / 730 + looks)} an hour at most. Left alone it would cost ${dollars(DEMO_STACK)} a month.`,
  );
  console.log('\nThese scenarios are left out:');
  for (const [name, why] of Object.entries(LEFT_OUT)) console.log(`  ${name}: ${why}`);
}

async function scenarios(world: World, deployed: Deployed): Promise<void> {
  const { report } = world;
  const { watch, stack } = deployed;
  await report.scenario('the first leader, by the tick', () => firstByTick(world, deployed));
  await report.scenario('the leader dies', () => leaderDies(world, watch, stack, stack.election));
  await report.scenario('a challenge, and a named successor', () => handOver(world, deployed));
  await report.scenario('the events on the bus are one chain', () => chain(world, deployed));
}

/** Destroys the stack, and says what is left of it. */
async function takeAway(world: World, context: Context): Promise<void> {
  const { cloud, report } = world;
  const { stackName = '' } = context;
  await world.quiet().catch((error: Error) => report.check('its queue and its rule are removed', false, error.message));
  const found = await cloud.formation.send(new DescribeStacksCommand({ StackName: stackName })).catch(() => undefined);
  const id = found?.Stacks?.[0]?.StackId;
  if (id === undefined) return report.say(`there is no stack ${stackName}`);
  report.say(`cdk destroy ${stackName} ...`);
  const startedAt = performance.now();
  const failure = await cloud.cdk('destroy', ['--force', '--app', APP], context).then(
    () => undefined,
    ({ message }: Error) => message,
  );
  report.time(`cdk destroy ${stackName}`, performance.now() - startedAt);
  const left = (await cloud.resourcesOf(id)).filter(({ ResourceStatus }) => ResourceStatus !== 'DELETE_COMPLETE');
  const names = left.map((one) => `${one.ResourceType} ${one.PhysicalResourceId} (${one.ResourceStatus})`);
  report.equal(`nothing is left of ${stackName}`, failure ?? names, []);
}
