/** A container job whose task definition is in another stack, or is registered outside the app. */
import { type App, AspectPriority, Aspects, Aws, CfnOutput, NestedStack, Stack, Stage, Tags } from 'aws-cdk-lib';
import { Annotations, Match, Template } from 'aws-cdk-lib/assertions';
import { CfnTaskDefinition, Cluster, NetworkMode } from 'aws-cdk-lib/aws-ecs';
import { AccountRootPrincipal, Role } from 'aws-cdk-lib/aws-iam';
import { AwsSolutionsChecks } from 'cdk-nag';
import { expect, test } from 'vitest';
import type { ContainerFamilyWork } from '../../../lib/cloud/index.js';
import { Deployment, isTenureFunction } from '../../../lib/cloud/rules/deployment.js';
import { isAllowed } from '../../../lib/cloud/rules/policies.js';
import { addJob, addTask, warningsOf } from './container-apps.js';
import { makeApp, makeStack } from './template.js';

/** The job's settings and permissions, with the references between these stacks resolved. */
function deployed(...stacks: Stack[]) {
  const templates = stacks.map((stack) => ({ name: stack.node.id, template: Template.fromStack(stack).toJSON() }));
  const deployment = new Deployment(templates);
  const { stack, properties } = deployment.resources.find(isTenureFunction)!;
  const { Variables } = properties.Environment as { Variables: Record<string, unknown> };
  const { launch, cluster } = JSON.parse(deployment.text(stack, Variables.TENURE_JOB_CONTAINER));
  const by = deployment.resolveResource(stack, properties.Role)!.id;
  const context = { 'ecs:cluster': [cluster], 'iam:PassedToService': ['ecs-tasks.amazonaws.com'] };
  const may = (action: string, on: string) => isAllowed(deployment, { by, action, on, context });
  const mayRun = (name: string) => may('ecs:RunTask', `arn:aws:ecs:<Region>:<account>:task-definition/${name}`);
  return { launch, may, mayRun };
}

function twoStacks(family?: string, app = makeApp()) {
  const [shop, jobs] = [new Stack(app, 'Shop'), new Stack(app, 'Jobs')];
  const taskDefinition = addTask(shop, { family });
  return { shop, jobs, taskDefinition, job: addJob(jobs, { taskDefinition, cluster: new Cluster(shop, 'Cluster') }) };
}

const outputsOf = (stack: Stack) => JSON.stringify(Template.fromStack(stack).toJSON().Outputs);
const CHANGING = /"Ref":"Task[0-9A-F]{8}"|LogGroup/;

test.each(['strong', 'weak'])('with %s references, the job starts only its family and imports no revision', (kind) => {
  const app = makeApp();
  app.node.setContext('@aws-cdk/core:defaultCrossStackReferences', kind);
  const { shop, jobs, job } = twoStacks('shop', app);
  const { launch, mayRun } = deployed(shop, jobs);
  expect(launch.taskDefinition).toBe('shop');
  expect(['shop:7', 'shop', 'shop-admin:7', 'shop-admin'].map(mayRun)).toEqual([true, true, false, false]);
  expect(outputsOf(shop)).not.toMatch(CHANGING);
  expect(outputsOf(jobs)).toMatch(/ContainerLogs.*describe-task-definition --task-definition shop /);
  expect(warningsOf(job)).toEqual([]);
  Annotations.fromStack(jobs).hasInfo('*', Match.stringLikeRegexp('cdk deploy --exclusively Jobs'));
});

test.each([
  ['the same stack keeps the revision', 'Shop', /Outputs.ShopNestedTask/],
  ['another stack uses the family', 'Jobs', /^shop$/],
])('a job in %s of a task definition in a nested stack', (_, id, name) => {
  const stage = new Stage(makeApp(), 'Prod');
  const shop = new Stack(stage, 'Shop');
  const jobs = id === 'Shop' ? shop : new Stack(stage, id);
  const taskDefinition = addTask(new NestedStack(shop, 'Nested'), { family: 'shop' });
  addJob(jobs, { taskDefinition, cluster: new Cluster(shop, 'Cluster') });
  expect(deployed(jobs).launch.taskDefinition.replace('ProdShop', 'Shop')).toMatch(name);
});

test('a family that is a token has the value of its own stack', () => {
  const { shop, jobs } = twoStacks(`${Aws.STACK_NAME}-task`);
  const { launch, mayRun } = deployed(shop, jobs);
  expect([launch.taskDefinition, mayRun('Shop-task:1'), mayRun('Jobs-task:1')]).toEqual(['Shop-task', true, false]);
});

test("a family that CloudFormation chooses is taken from the revision's ARN", () => {
  const app = makeApp();
  app.node.setContext('@aws-cdk/core:defaultCrossStackReferences', 'weak');
  const { shop, jobs, taskDefinition } = twoStacks(undefined, app);
  (taskDefinition.node.defaultChild as CfnTaskDefinition).addPropertyDeletionOverride('Family');
  expect(JSON.stringify(Template.fromStack(jobs).toJSON())).toMatch(
    /Fn::Split":\["\/",{"Fn::GetStackOutput.{0,99}RefTask/,
  );
  expect(outputsOf(shop)).not.toContain('Export');
});

test('the job imports a family under the name that an aspect gives to its export', () => {
  const { shop, jobs } = twoStacks(`${Aws.STACK_NAME}-task`);
  Aspects.of(shop).add({
    visit(node) {
      if (node instanceof CfnOutput) node.exportName = `prod-${node.exportName}`;
    },
  });
  expect(deployed(shop, jobs).launch.taskDefinition).toBe('Shop-task');
});

test.each([undefined, `${Aws.STACK_NAME}-family`])(
  'the job refers to the revision if the export is named %s',
  (name) => {
    const { shop, jobs, taskDefinition } = twoStacks(`${Aws.STACK_NAME}-task`);
    (taskDefinition.node.findChild('TenureFamily') as CfnOutput).exportName = name;
    expect(JSON.stringify(Template.fromStack(jobs).toJSON())).toMatch(/Fn::Split":\["\/",.{0,150}RefTask/);
    expect(outputsOf(shop)).toMatch(CHANGING);
  },
);

test("a stage inside a pipeline's stack exports a family that an aspect has set", () => {
  const stage = new Stage(new Stack(makeApp(), 'Pipeline'), 'Prod');
  const { shop, jobs, taskDefinition } = twoStacks('shop', stage as App);
  const resource = taskDefinition.node.defaultChild as CfnTaskDefinition;
  Aspects.of(resource).add({ visit: () => resource.addPropertyOverride('Family', Aws.STACK_NAME) });
  expect(deployed(shop, jobs).launch.taskDefinition).toBe('Shop');
  expect(outputsOf(shop)).not.toMatch(CHANGING);
});

test('another task definition may have lost its resource', () => {
  const { shop, jobs } = twoStacks('shop');
  addTask(new Stack(shop.node.root, 'Web')).node.tryRemoveChild('Resource');
  expect(deployed(jobs).launch.taskDefinition).toBe('shop');
});

test('an aspect may take every construct of a stage to be in a stack, and may remove the last stack', () => {
  const stage = new Stage(makeApp(), 'Prod');
  const { jobs, taskDefinition } = twoStacks('shop', stage as App);
  const last = new Stack(stage, 'Web');
  Aspects.of(stage).add({
    visit(node) {
      if (node !== stage && Stack.of(node) === last) stage.node.tryRemoveChild('Web');
      if (node === taskDefinition) (node.node.defaultChild as CfnTaskDefinition).family = `${Aws.STACK_NAME}-task`;
    },
  });
  expect(deployed(Stack.of(taskDefinition), jobs).launch.taskDefinition).toBe('Shop-task');
});

test('a family may refer to a third stack', () => {
  const app = makeApp();
  const { clusterName } = new Cluster(new Stack(app, 'Platform'), 'Shared');
  expect(outputsOf(twoStacks(`${clusterName}-shop`, app).shop)).toMatch(/TenureFamily.*Fn::ImportValue":"Platform:/);
});

test.each([
  ['several passes', true, Aws.STACK_NAME, 'Shop'],
  ['one pass', false, 'renamed', 'renamed'],
])('in %s, the job follows an aspect although another removes the last construct', (_, stabilizes, family, name) => {
  const app = makeApp();
  app.node.setContext('@aws-cdk/core:aspectStabilization', stabilizes);
  const stage = new Stage(app, 'Prod');
  const { jobs, taskDefinition } = twoStacks('shop', stage as App);
  const last = new Stack(stage, 'Web');
  new Role(last, 'Kept', { assumedBy: new AccountRootPrincipal() });
  new CfnOutput(last, 'Url', { value: 'x' });
  Aspects.of(last).add({ visit: () => void last.node.tryRemoveChild('Url') });
  const resource = taskDefinition.node.defaultChild as CfnTaskDefinition;
  Aspects.of(resource).add({ visit: () => resource.addPropertyOverride('Family', family) });
  expect(deployed(Stack.of(resource), jobs).launch.taskDefinition).toBe(name);
});

test('the job follows an aspect that overrides the family', () => {
  const { shop, jobs } = twoStacks();
  Aspects.of(shop).add({
    visit(one) {
      if (one instanceof CfnTaskDefinition) one.addPropertyOverride('Family', 'renamed');
    },
  });
  expect(deployed(shop, jobs).launch.taskDefinition).toBe('renamed');
});

test.each<[string, string | undefined, (app: App) => Stack, string[]]>([
  [
    'a namesake',
    'shop',
    (app) => addTask(new Stack(app, 'Other'), { family: 'shop' }) && new Stack(app, 'Shop'),
    ['sharedFamily'],
  ],
  [
    'a namesake in another Region',
    'shop',
    (app) => addTask(makeStack({ app, region: 'eu-west-1' }), { family: 'shop' }) && new Stack(app, 'Shop'),
    [],
  ],
  [
    'a default that ignores the stack name',
    undefined,
    (app) => new Stack(app, 'Shop', { stackName: 'shop-test' }),
    ['sharedFamily'],
  ],
  ['a default in a stage', undefined, (app) => new Stack(new Stage(app, 'Prod'), 'Shop'), []],
])('a shared family: %s', (_, family, makeShop, warnings) => {
  const shop = makeShop(makeApp());
  const work = { taskDefinition: addTask(shop, { family }), cluster: new Cluster(shop, 'Cluster') };
  expect(warningsOf(addJob(new Stack(shop.node.scope, 'Jobs'), work))).toEqual(warnings);
});

test('a family that is shared in one account and Region fails the synthesis', () => {
  const app = makeApp();
  const [shop, staging, jobs] = ['Shop', 'Staging', 'Jobs'].map((id) => makeStack({ app, id, region: 'eu-west-1' }));
  addTask(staging!, { family: 'shop' });
  addJob(jobs!, { taskDefinition: addTask(shop!, { family: 'shop' }), cluster: new Cluster(shop!, 'Cluster') });
  expect(() => app.synth()).toThrow('tenure:sharedFamily');
});

function registered(work: Partial<ContainerFamilyWork> = {}) {
  const stack = makeStack();
  const taskRole = Role.fromRoleArn(stack, 'Role', 'arn:aws:iam::123456789012:role/shop');
  const cluster = new Cluster(stack, 'Cluster');
  return { stack, taskRole, job: addJob(stack, { family: 'shop', containerName: 'app', taskRole, cluster, ...work }) };
}

test('a family that CI registers is started with only the given roles', () => {
  const { stack, job, taskRole } = registered();
  const { launch, may, mayRun } = deployed(stack);
  expect(launch).toMatchObject({ taskDefinition: 'shop', launchType: 'FARGATE' });
  expect(['shop:7', 'shop', 'shop-admin:7'].map(mayRun)).toEqual([true, true, false]);
  expect([taskRole.roleArn, `${taskRole.roleArn}-admin`].map((arn) => may('iam:PassRole', arn))).toEqual([true, false]);
  expect([job.grantPrincipal, warningsOf(job)]).toEqual([taskRole, []]);
});

test('one without roles or awsvpc runs on EC2, and grants do not go to the function', () => {
  const { stack, job } = registered({ taskRole: undefined, networkMode: NetworkMode.BRIDGE });
  const { launch } = deployed(stack);
  expect([launch.launchType, launch.networkConfiguration]).toEqual(['EC2', undefined]);
  expect(job.grantPrincipal).not.toBe(job.function.grantPrincipal);
});

test('the wildcard for the revision is no finding of cdk-nag', () => {
  const { stack } = registered();
  Template.fromStack(stack);
  const { violations } = new AwsSolutionsChecks(stack).validateScope(stack);
  const rules = violations.map(({ ruleName }) => ruleName).join();
  expect(rules).toContain('AwsSolutions-VPC7');
  expect(rules).not.toContain('IAM5');
});

test.each<[object, RegExp]>([
  [{ family: 'shop:7' }, /`work.family`.*without an ARN or a revision/],
  [{ family: 'shop*' }, /`work.family` must be/],
  [{ containerName: undefined }, /`work.containerName` must name/],
  [{ executionRole: 'arn:aws:iam::123456789012:role/shop' }, /`work.executionRole` must be a role/],
])('refuses %j', (work, message) => {
  expect(() => registered(work)).toThrow(message);
});

test("a mutating aspect can tag the role of the job's function", () => {
  const app = makeApp();
  app.node.setContext('@aws-cdk/core:aspectPrioritiesMutating', true);
  const { jobs, job } = twoStacks('shop', app);
  const visit = (node) => node === job.function && Tags.of(node.role).add('UsedBy', 'export');
  Aspects.of(jobs).add({ visit }, { priority: AspectPriority.MUTATING });
  Template.fromStack(jobs).hasResourceProperties('AWS::IAM::Role', { Tags: [{ Key: 'UsedBy', Value: 'export' }] });
});
