/** The checks of CloudWatch for the election's stack. They follow its scenarios, which leave data to find. */
import { Election } from '../../../../lib/index.js';
import type { Environment } from '../environment.js';
import { checkQuietStart, type Provoked, QUIET_START } from './alarms.js';
import { checkingOf, idsOf } from './checking.js';
import { checkDashboard, DASHBOARD_CHECKS } from './dashboard.js';
import type { Observed } from './election/failover.js';

export const MONITORING_CHECKS = [...Object.values(DASHBOARD_CHECKS), QUIET_START];
/** If every check polls to its limit: under 2,500 requests and metrics at $0.01 for 1,000, and 200 MB scanned at $0.005 a GB. */
export const MONITORING_COST = 0.026;

export async function checkMonitoring(world: Environment, observed: Observed): Promise<void> {
  const { cloud } = world;
  const { stack } = observed;
  const checking = checkingOf(world);
  await using election = new Election({ name: stack.election, tableName: stack.table, client: cloud.dynamodb });
  const [dashboard] = await idsOf(cloud, stack.name, 'AWS::CloudWatch::Dashboard');
  await checkDashboard(checking, dashboard, async () => (await election.leader()).holder);
  const alarms = await idsOf(cloud, stack.name, 'AWS::CloudWatch::Alarm');
  await checkQuietStart(checking, alarms, orderedCrashes(observed));
}

/** Each leader that was told to kill itself has failed an invocation. */
export function orderedCrashes({ stack, killed }: Observed): Provoked[] {
  return killed.map(({ holder, renewedAt }) => ({
    metric: 'Errors',
    of: stack.candidates.get(holder!)!.name,
    since: renewedAt,
  }));
}
