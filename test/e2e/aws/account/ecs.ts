/** The part with three container jobs on Fargate: their outcomes, and the alarm of the one that fails. */
import { Election } from '../../../../lib/index.js';
import { jobCosts, PRICES, sum } from '../../../support/costs.js';
import { appIn } from '../scenarios/deployed-app.js';
import { checkFailureAlarm, checkQuietStart, FAILURE_ALARM, QUIET_START } from './alarms.js';
import { callOf, checkingOf, idsOf } from './checking.js';
import { deleteCluster } from './ecs-cluster.js';
import { checkFamilyJob, FAMILY_CHECKS } from './family-job.js';
import { CONTAINER_CHECKS, checkRequestedRun } from './job-runs.js';
import type { Part } from './part.js';

const MONTH =
  3 * sum(jobCosts({ seconds: 1, memoryMb: 256, writes: 2, reads: 6, logBytes: 1_000, metrics: 2, alarms: 2 }));
/** The smallest task. It runs on x86, which every zone has, and which costs a quarter more than ARM. */
const TASK_HOUR = 1.25 * (0.25 * PRICES.fargateCpuHour + 0.5 * PRICES.fargateGbHour) + PRICES.publicAddressHour;
/** Each task lasts for 15 minutes at most. */
const TASK_HOURS = 3 * 0.25;
/** Up to 750 requests for the alarms, at $0.01 for 1,000. */
const POLLING = 0.0075;

export const ECS: Part = {
  name: 'ecs',
  app: appIn('ecs-jobs'),
  context: (_, cloud) => ({ emulated: String(cloud.isEmulated) }),
  cost: { run: MONTH / 730 + TASK_HOURS * TASK_HOUR + POLLING, month: MONTH },
  checks: [...Object.values(CONTAINER_CHECKS), ...Object.values(FAMILY_CHECKS), FAILURE_ALARM, QUIET_START],
  async run(world, { stack, outputs }) {
    const { cloud, report } = world;
    const checking = checkingOf(world);
    const table = { tableName: outputs.Table!, client: cloud.dynamodb };
    const check = async (name: 'hangs' | keyof typeof CONTAINER_CHECKS) => {
      await using job = new Election({ name, ...table });
      return await (name === 'hangs' ? checkFamilyJob(checking, job, table) : checkRequestedRun(checking, name, job));
    };
    const [planned, ...others] = await Promise.all([check('fails'), check('succeeds'), check('hangs')]);
    const alarms = await idsOf(cloud, stack.name, 'AWS::CloudWatch::Alarm');
    const [failure] = planned;
    if (failure) await checkFailureAlarm(checking, alarms, failure);
    else report.unchecked(FAILURE_ALARM, 'no run of that job has failed');
    await checkQuietStart(checking, alarms, [planned, ...others].flat());
  },
  async beforeRemoval(cloud, stackName) {
    for (const cluster of await idsOf(cloud, stackName, 'AWS::ECS::Cluster'))
      await deleteCluster(callOf(cloud), cluster);
  },
};
