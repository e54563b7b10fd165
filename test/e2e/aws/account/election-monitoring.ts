/** The checks of CloudWatch for the election's stack. They follow its scenarios, which leave data to find. */
import { GetItemCommand } from '@aws-sdk/client-dynamodb';
import { Election } from '../../../../lib/index.js';
import { orderOf } from '../elections/order.js';
import type { Deployed, Environment } from '../environment.js';
import { checkQuietStart, type Provoked, QUIET_START } from './alarms.js';
import { checkingOf, idsOf } from './checking.js';
import { checkDashboard, DASHBOARD_CHECKS } from './dashboard.js';

export const MONITORING_CHECKS = [...Object.values(DASHBOARD_CHECKS), QUIET_START];
/** If every check polls to its limit: under 2,500 requests and metrics at $0.01 for 1,000, and 200 MB scanned at $0.005 a GB. */
export const MONITORING_COST = 0.026;

export async function checkMonitoring(world: Environment, deployed: Deployed): Promise<void> {
  const { cloud } = world;
  const { stack } = deployed;
  const checking = checkingOf(world);
  await using election = new Election({ name: stack.election, tableName: stack.table, client: cloud.dynamodb });
  const [dashboard] = await idsOf(cloud, stack.name, 'AWS::CloudWatch::Dashboard');
  await checkDashboard(checking, dashboard, async () => (await election.leader()).holder);
  const alarms = await idsOf(cloud, stack.name, 'AWS::CloudWatch::Alarm');
  await checkQuietStart(checking, alarms, await orderedCrash(world, deployed));
}

/** The leader that was told to kill itself has failed an invocation. */
async function orderedCrash({ cloud }: Environment, { stack, watch }: Deployed): Promise<Provoked[]> {
  const order = new GetItemCommand({ TableName: stack.table, Key: orderOf(stack.election), ConsistentRead: true });
  const term = Number((await cloud.dynamodb.send(order)).Item?.term?.N);
  const record = watch.sightings.findLast((one) => one.record.term === term && one.record.holder !== undefined)?.record;
  const killed = stack.candidates.get(record?.holder ?? '');
  return record && killed ? [{ metric: 'Errors', of: killed.name, since: record.renewedAt }] : [];
}
