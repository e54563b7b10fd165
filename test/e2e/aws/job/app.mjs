/** A test app that is copied into a new project, where `tenure` is the installed package: two jobs on one table. */
import { App, CfnOutput, RemovalPolicy, Stack } from 'aws-cdk-lib';
import { ManagedPolicy } from 'aws-cdk-lib/aws-iam';
import { LeaseTable, ScheduledJob } from 'tenure/cloud';

const stack = new Stack(new App(), 'Tenure-jobs');
const removalPolicy = RemovalPolicy.DESTROY;
const table = new LeaseTable(stack, 'Jobs', { stream: false, removalPolicy });
for (const job of ['healthy', 'broken']) {
  const work = { entry: 'work.mjs' };
  const made = new ScheduledJob(stack, job, {
    job,
    work,
    schedule: '* * * * *',
    timeZone: 'Europe/London',
    table,
    removalPolicy,
  });
  new CfnOutput(stack, `${job}Function`, { value: made.function.functionName });
}
const operator = new ManagedPolicy(stack, 'Operator');
table.grantRevoke(operator, 'healthy');
new CfnOutput(stack, 'OperatorPolicy', { value: operator.managedPolicyArn });
new CfnOutput(stack, 'TableName', { value: table.tableName });
