/** A CDK app with three Lambda functions, of which one at a time runs work.ts. */
// #region election-app
import { App, Stack } from 'aws-cdk-lib';
import { ServerlessElection } from 'tenure/cloud';

const stack = new Stack(new App(), 'Billing');

new ServerlessElection(stack, 'Election', {
  election: 'billing',
  work: { entry: 'work.ts' },
});
// #endregion
