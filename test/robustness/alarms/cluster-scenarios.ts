/** A cluster whose members run on ECS, and work in a pool. */
import assert from 'node:assert/strict';
import { Duration, type Stack } from 'aws-cdk-lib';
import { TenureCluster } from 'tenure/cloud';
import type { Account } from '../../support/account/account.js';
import { synthesise } from '../../support/account/synthesis.js';
import { MINUTE } from '../../support/account/timeline.js';
import { expectAlarm, expectLog, expectWidgets, runsSince, settle } from './checks.js';
import { once, type Scenario, type SetUp } from './scenario.js';
import { type SingleFault, singleFault } from './single-fault.js';
import { ownFunction, serviceOf } from './user-code.js';

function fill(stack: Stack, members: number): void {
  const workers = serviceOf(stack, 'member', members);
  const sums = new TenureCluster(stack, 'Shop', { cluster: 'shop' }).addPool('sums');
  const submitter = ownFunction(stack, 'Submit', 'submit', Duration.seconds(30));
  for (const [name, value] of Object.entries(sums.connect(workers))) submitter.addEnvironment(name, value);
  sums.grantSubmit(submitter);
}

const clusterOf = (members: number): SetUp => ({
  name: 'cluster',
  kind: 'cluster',
  assembly: once(() => synthesise(`Cluster${members}`, (stack) => fill(stack, members))),
});

const THREE = clusterOf(3);
/** Takes less time, for the faults that one member shows. */
const SINGLE = clusterOf(1);

const SHARDS: SetUp = {
  name: 'cluster',
  kind: 'cluster',
  assembly: once(() =>
    synthesise('Shards', (stack) => {
      const owners = serviceOf(stack, 'shard-owner', 1);
      const feed = new TenureCluster(stack, 'Shop', { cluster: 'shop' }).addPool('feed');
      const operator = ownFunction(stack, 'Operator', 'set-checkpoint', Duration.seconds(30));
      for (const [name, value] of Object.entries(feed.connect(owners))) operator.addEnvironment(name, value);
      feed.grantOperate(operator);
    }),
  ),
};

const functionOf = ({ functions }: Account, id: string) =>
  functions.find(({ resource }) => resource.path.includes(id))!;

async function submit(account: Account, payload: string): Promise<void> {
  const outcome = await account.until(functionOf(account, '/Submit').invoke(payload));
  assert.ok('result' in outcome, `The task was not submitted: ${JSON.stringify(outcome)}`);
}

function stopMembers({ services: [workers] }: Account): void {
  workers!.capacity = 0;
  for (const task of workers!.tasks) task.kill();
}

function freezeMost({ services: [workers] }: Account): void {
  for (const task of workers!.tasks.slice(1)) task.freeze();
}

const FAULTS: readonly SingleFault[] = [
  { title: 'all members stop', fires: { noMembers: 9, lanesUnowned: 11 }, inject: stopMembers },
  {
    title: 'the registrar loses a permission',
    fires: { registrarErrors: 4 },
    logged: [/not authorized to perform: dynamodb:Query/, / at .*index\.mjs:\d+/],
    inject: (account) => account.iam.deny(functionOf(account, '/Registrar').role, 'dynamodb:Query'),
  },
  {
    title: 'the schedule may not invoke',
    fires: { deadLetters: 3 },
    inject: ({ iam, schedules }) =>
      iam.deny(schedules[0]!.resource.properties.Target!.RoleArn!, 'lambda:InvokeFunction'),
  },
  { title: 'a task throws', fires: { failedTasks: 3 }, inject: (account) => submit(account, 'throw') },
  { title: 'a task hangs', fires: { oldestTask: 22 }, inject: (account) => submit(account, 'hang') },
  {
    title: 'a task crashes its workers',
    fires: { deadTasks: 10 },
    inject: (account) => submit(account, 'crash'),
  },
];

const LANE_FAILS = { alarm: 'lanesFailing', minutes: 8 };

/** The operator's role first moves a lane to a bad message, and then past it. */
async function failAndSkip(account: Account): Promise<string> {
  const setCheckpoint = async (value: string) => {
    const outcome = await account.until(functionOf(account, '/Operator').invoke(value));
    assert.ok('result' in outcome, `The checkpoint was not set: ${JSON.stringify(outcome)}`);
  };
  (await settle(account))();
  const since = account.now;
  await setCheckpoint('before the bad message');
  const remark = await expectAlarm(account, LANE_FAILS, since);
  expectLog(account, since, [/WorkFailed/, /The message is invalid/]);
  expectWidgets(account, ['Failing or hung lanes']);

  const skippedAt = account.now;
  await setCheckpoint('after the bad message');
  await account.pass(4 * MINUTE, () => account.firing.length === 0);
  assert.deepEqual(account.firing, [], 'The alarm did not clear within 4 min.');
  assert.equal(runsSince(account, skippedAt).length, 1);
  assert.deepEqual(account.api.denied, []);
  return `${remark}, cleared after ${((account.now - skippedAt) / MINUTE).toFixed(1)} min`;
}

async function healthy(account: Account): Promise<undefined> {
  const expectQuiet = await settle(account);
  for (const fn of account.functions) fn.update();
  for (let task = 0; task < 6; task += 1) {
    await submit(account, 'sum');
    await account.pass(MINUTE);
  }
  assert.equal(runsSince(account, 0).length, 6);
  expectQuiet();
  expectWidgets(account, ['Members', 'Brake', 'Functions: errors', 'Open tasks', 'Unowned lanes']);
}

export const CLUSTER_SCENARIOS: readonly Scenario[] = [
  { setUp: THREE, title: 'healthy', run: healthy },
  singleFault(THREE, { title: 'most members freeze', fires: { brakeOn: 3 }, inject: freezeMost }),
  ...FAULTS.map((fault) => singleFault(SINGLE, fault)),
  { setUp: SHARDS, title: "a lane's work keeps failing", expectations: [LANE_FAILS], run: failAndSkip },
];
