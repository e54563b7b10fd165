/** The part with jobs in Lambda: one whose lease only the second thread can keep, and two with a function as work. */
import { Election } from '../../../../lib/index.js';
import { jobCosts, sum } from '../../../support/costs.js';
import { BLOCK_MS } from '../blocking-job/timing.js';
import { appIn } from '../scenarios/deployed-app.js';
import { checkQuietStart, QUIET_START } from './alarms.js';
import { checkingOf, idsOf } from './checking.js';
import { checkBlockingJob, checkRequestedRun, FUNCTION_CHECKS, KEEPS_LEASE } from './job-runs.js';
import type { Part } from './part.js';

const monthOf = (seconds: number, writes: number): number =>
  sum(jobCosts({ seconds, memoryMb: 256, writes, reads: 6, logBytes: 2_000, metrics: 2, alarms: 2 }));
const MONTH = monthOf(BLOCK_MS / 1_000, 12) + 2 * monthOf(1, 2);

export const JOB: Part = {
  name: 'job',
  app: appIn('blocking-job'),
  cost: { run: MONTH / 730, month: MONTH },
  checks: [KEEPS_LEASE, ...Object.values(FUNCTION_CHECKS), QUIET_START],
  async run(world, { stack, outputs }) {
    const { cloud } = world;
    const checking = checkingOf(world);
    const check = async (name: 'blocks' | keyof typeof FUNCTION_CHECKS) => {
      await using job = new Election({ name, tableName: outputs.Table!, client: cloud.dynamodb });
      return await (name === 'blocks' ? checkBlockingJob(checking, job) : checkRequestedRun(checking, name, job));
    };
    const failures = (await Promise.all([check('blocks'), check('returns'), check('raises')])).flat();
    await checkQuietStart(checking, await idsOf(cloud, stack.name, 'AWS::CloudWatch::Alarm'), failures);
  },
};
