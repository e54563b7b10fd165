/** Alarms on Lambda's own metrics look back further than an invocation can last. */
import { CfnParameter, Duration, type Stack } from 'aws-cdk-lib';
import { CfnAlarm } from 'aws-cdk-lib/aws-cloudwatch';
import { Code, Function as LambdaFunction, Runtime } from 'aws-cdk-lib/aws-lambda';
import { Queue } from 'aws-cdk-lib/aws-sqs';
import { expect, test } from 'vitest';
import { ServerlessElection, TenureCluster } from '../../../lib/cloud/index.js';
import { makeStack, Synthesised } from './template.js';

const alarmOf = (stack: Stack, name: RegExp): CfnAlarm =>
  stack.node.findAll().find((one): one is CfnAlarm => one instanceof CfnAlarm && name.test(one.node.path))!;

function connect(stack: Stack, timeout: Duration): LambdaFunction {
  const code = Code.fromInline('//');
  const own = new LambdaFunction(stack, 'Own', { runtime: Runtime.NODEJS_26_X, handler: 'index.run', code, timeout });
  const election = new ServerlessElection(stack, 'Election', { election: 'billing', candidates: 0 });
  election.connect(own, { invokedEvery: Duration.hours(1) });
  return own;
}

test.each<[string, (stack: Stack) => Duration, number]>([
  ['1 minute', () => Duration.minutes(1), 20],
  ['30 minutes', () => Duration.minutes(30), 35],
  ['a token', (stack) => Duration.seconds(new CfnParameter(stack, 'Timeout', { type: 'Number' }).valueAsNumber), 35],
])("a candidate's alarms cover a timeout of %s", (_, timeout, minutes) => {
  const stack = makeStack();
  connect(stack, timeout(stack));
  expect(alarmOf(stack, /CandidateErrors/).evaluationPeriods).toBe(minutes);
  expect(alarmOf(stack, /NotInvoked/).evaluationPeriods).toBe(60 + minutes);
});

test('behind a queue, each period outlasts the timeout', () => {
  const stack = makeStack();
  const own = connect(stack, Duration.minutes(30));
  own.addEventSourceMapping('Events', { eventSourceArn: new Queue(stack, 'Queue').queueArn });
  new Synthesised(stack);
  expect(alarmOf(stack, /CandidateErrors/).metrics).toMatchObject([
    {},
    ...Array(2).fill({ metricStat: { period: 1_800 } }),
  ]);
});

test("the registrar's alarm covers its timeout", () => {
  const stack = makeStack();
  new TenureCluster(stack, 'Cluster', { cluster: 'shop', registrarTimeout: Duration.minutes(15) });
  expect(alarmOf(stack, /RegistrarErrors/).evaluationPeriods).toBe(20);
});
