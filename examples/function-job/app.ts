/** A CDK app that runs an existing function, of any runtime, each night. */
// #region function-job-app
import { App, Stack } from 'aws-cdk-lib';
import { Function as LambdaFunction } from 'aws-cdk-lib/aws-lambda';
import { ScheduledJob } from 'tenure/cloud';

const stack = new Stack(new App(), 'Invoices');
const sendInvoices = LambdaFunction.fromFunctionName(stack, 'Work', 'send-invoices');

new ScheduledJob(stack, 'Nightly', {
  job: 'invoices',
  work: { function: sendInvoices, payload: { currency: 'EUR' } },
  schedule: '0 3 * * *',
});
// #endregion
