/** A test app: a job in Lambda that blocks its event loop. Its setting is `stackName`. */
import { fileURLToPath } from 'node:url';
import { App, CfnOutput, RemovalPolicy, Stack } from 'aws-cdk-lib';
import { ScheduledJob } from '../../../../lib/cloud/index.js';
import { LEASE_MS } from './timing.js';

const app = new App();
const stack = new Stack(app, app.node.getContext('stackName'));
const job = new ScheduledJob(stack, 'Blocks', {
  job: 'blocks',
  work: { entry: fileURLToPath(new URL('work.ts', import.meta.url)) },
  schedule: '* * * * *',
  leaseMs: LEASE_MS,
  removalPolicy: RemovalPolicy.DESTROY,
});
new CfnOutput(stack, 'Table', { value: job.table.tableName });
