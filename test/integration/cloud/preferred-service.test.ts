/** `connect(service, { priority })` makes the heartbeaters the service's fallback, and nothing else does. */
import { CfnParameter, type Stack } from 'aws-cdk-lib';
import { Annotations, Match } from 'aws-cdk-lib/assertions';
import { ContainerImage, FargateTaskDefinition } from 'aws-cdk-lib/aws-ecs';
import { Function as LambdaFunction } from 'aws-cdk-lib/aws-lambda';
import { expect, test } from 'vitest';
import { type ConnectOptions, ServerlessElection, type ServerlessElectionProps } from '../../../lib/cloud/index.js';
import { makeApp, makeStack, Synthesised } from './template.js';

const electionIn = (stack: Stack, props: Partial<ServerlessElectionProps> = {}): ServerlessElection =>
  new ServerlessElection(stack, 'Election', { election: 'feed', candidates: 1, monitoring: false, ...props });

function taskIn(stack: Stack, id = 'Task'): FargateTaskDefinition {
  const task = new FargateTaskDefinition(stack, id);
  task.addContainer('app', { image: ContainerImage.fromRegistry('app') });
  return task;
}

/** `TENURE_YIELD_TO` of each heartbeater. */
function yieldsOf(stack: Stack): Record<string, string | undefined> {
  const template = new Synthesised(stack);
  const environments = Object.keys(template.of('AWS::Lambda::Function')).map((path) => template.environment(path));
  return Object.fromEntries(
    environments.filter((one) => one.TENURE_MODE).map((one) => [one.TENURE_CANDIDATE, one.TENURE_YIELD_TO]),
  );
}

const warningsOf = (stack: Stack, text: string): unknown[] =>
  Annotations.fromStack(stack).findWarning('*', Match.stringLikeRegexp(text));

test('heartbeaters of lower priority in mode `always` yield, also later ones, unless they have their own `yieldTo`', () => {
  const stack = makeStack();
  const election = electionIn(stack, {
    candidates: [
      { id: 'lower', priority: 1 },
      { id: 'equal', priority: 2 },
      { id: 'scheduled', mode: 'scheduled' },
      { id: 'refuses', yieldTo: 'operator' },
      { id: 'agrees', priority: 3, yieldTo: 'priority' },
    ],
  });
  election.connect(taskIn(stack), { priority: 2 });
  election.connect(taskIn(stack, 'Second'), { priority: 1 });
  election.addHeartbeater({ id: 'later', priority: 1 });
  expect(yieldsOf(stack)).toStrictEqual({
    lower: 'priority',
    equal: undefined,
    scheduled: undefined,
    refuses: 'operator',
    agrees: 'priority',
    later: 'priority',
  });
});

test('without a priority above 0, no heartbeater yields', () => {
  const stack = makeStack();
  const election = electionIn(stack);
  expect(election.connect(taskIn(stack))).not.toHaveProperty('TENURE_PRIORITY');
  const variables = election.connect(taskIn(stack, 'Second'), { priority: 0, yieldTo: 'priority' });
  expect(variables).toMatchObject({ TENURE_PRIORITY: '0', TENURE_YIELD_TO: 'priority' });
  election.addHeartbeater();
  expect(yieldsOf(stack)).toStrictEqual({ 'feed-a': undefined, 'feed-b': undefined });
});

test("a service in another stack gets the priority, and the election's stack does not depend on it", () => {
  const app = makeApp();
  const [platform, service] = [makeStack({ app, id: 'Platform' }), makeStack({ app, id: 'Service' })];
  electionIn(platform).connect(taskIn(service), { priority: 1 });
  expect(yieldsOf(platform)).toEqual({ 'feed-a': 'priority' });
  expect(platform.dependencies).toEqual([]);
  const containers = JSON.stringify(new Synthesised(service).only('AWS::ECS::TaskDefinition').ContainerDefinitions);
  expect(containers).toContain('{"Name":"TENURE_PRIORITY","Value":"1"}');
  expect(containers).not.toContain('TENURE_YIELD_TO');
});

test.each([
  [1, 1],
  [0, 0],
])('an imported election or function cannot be told to yield: priority %i gives %i warning', (priority, count) => {
  const stack = makeStack();
  const joined = ServerlessElection.fromParameter(stack, 'Joined', { election: 'other', parameterName: '/other' });
  expect(joined.connect(taskIn(stack), { priority })).toMatchObject({ TENURE_PRIORITY: `${priority}` });
  const imported = LambdaFunction.fromFunctionName(stack, 'Imported', 'imported');
  const election = electionIn(stack, { candidates: [{ function: imported, mode: 'always' }] });
  for (const id of ['Second', 'Third']) election.connect(taskIn(stack, id), { priority });
  expect(warningsOf(stack, "set `yieldTo: 'priority'`")).toHaveLength(count);
  expect(warningsOf(stack, 'TENURE_YIELD_TO=priority')).toHaveLength(count);
});

test('an invalid option or a token is refused', () => {
  const stack = makeStack();
  const [election, task] = [electionIn(stack, { candidates: 0 }), taskIn(stack)];
  const connect = (options: object) => () => election.connect(task, options as ConnectOptions);
  for (const priority of [-1, 0.5, 1_000_001, '1']) expect(connect({ priority })).toThrow('from 0 to 1000000');
  const { valueAsNumber } = new CfnParameter(stack, 'Priority', { type: 'Number' });
  expect(connect({ priority: valueAsNumber })).toThrow('is a token');
  expect(connect({ yieldTo: 'all' })).toThrow("`yieldTo` must be 'operator' or 'priority'");
});
