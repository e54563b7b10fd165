/** The app of the stand-in parts: a queue, and a planted fault if the stack's name ends in `broken` or `retains`. */
import { App, CfnResource, RemovalPolicy, Stack } from 'aws-cdk-lib';

const app = new App();
const name: string = app.node.getContext('stackName');
const stack = new Stack(app, name);
const queue = new CfnResource(stack, 'Queue', { type: 'AWS::SQS::Queue' });
if (name.endsWith('retains')) queue.applyRemovalPolicy(RemovalPolicy.RETAIN);
if (name.endsWith('broken')) {
  // It fails after the queue has been created, because the emulator has no metric math.
  const Metrics = [{ Id: 'one', Expression: 'TIME_SERIES(1)' }];
  const properties = { ComparisonOperator: 'GreaterThanThreshold', EvaluationPeriods: 1, Threshold: 1, Metrics };
  new CfnResource(stack, 'Alarm', { type: 'AWS::CloudWatch::Alarm', properties }).node.addDependency(queue);
}
