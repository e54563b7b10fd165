/** The part with a job in Lambda, whose lease only the second thread's own signature can keep. */
import { Election } from '../../../../lib/index.js';
import { jobCosts, sum } from '../../../support/costs.js';
import { BLOCK_MS } from '../blocking-job/timing.js';
import { appIn } from '../scenarios/deployed-app.js';
import { checkQuietStart, QUIET_START } from './alarms.js';
import { checkingOf, idsOf } from './checking.js';
import { checkBlockingJob, KEEPS_LEASE } from './job-runs.js';
import type { Part } from './part.js';

const MONTH = sum(
  jobCosts({ seconds: BLOCK_MS / 1_000, memoryMb: 256, writes: 12, reads: 6, logBytes: 2_000, metrics: 2, alarms: 2 }),
);

export const JOB: Part = {
  name: 'job',
  app: appIn('blocking-job'),
  cost: { run: MONTH / 730, month: MONTH },
  checks: [KEEPS_LEASE, QUIET_START],
  async run(world, { stack, outputs }) {
    const { cloud } = world;
    const checking = checkingOf(world);
    await using job = new Election({ name: 'blocks', tableName: outputs.Table!, client: cloud.dynamodb });
    const failures = await checkBlockingJob(checking, job);
    await checkQuietStart(checking, await idsOf(cloud, stack.name, 'AWS::CloudWatch::Alarm'), failures);
  },
};
