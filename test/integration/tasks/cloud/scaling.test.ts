/** `metricDueTasks()`: its effect on a template, the registrar's count, and the example that scales on it. */
import { Vpc } from 'aws-cdk-lib/aws-ec2';
import * as ecs from 'aws-cdk-lib/aws-ecs';
import { beforeAll, describe, expect, onTestFinished, test, vi } from 'vitest';
import { ScaledWorkersStack } from '../../../../examples/scaled-workers/stack.js';
import { TenureCluster, type TenureClusterProps } from '../../../../lib/cloud/index.js';
import { engineEnv } from '../../../../lib/local/engine/engine.js';
import { writeMetrics } from '../../../../lib/serverless/telemetry.js';
import { Cluster } from '../../../../lib/tasks/cluster/index.js';
import { createWorkTable, Workforce } from '../../../../lib/tasks/workforce/index.js';
import { Doorbell } from '../../../../lib/tasks/workforce/store/doorbell.js';
import { ignoreStalls } from '../../../support/ignore-stalls.js';
import { freshTable } from '../../../support/table.js';
import { until } from '../../../support/until.js';
import { makeApp, makeStack, Synthesised, withNag } from '../../cloud/template.js';

vi.mock('../../../../lib/serverless/telemetry.js', { spy: true });
ignoreStalls();

const REGISTRAR = 'Shop/Registrar/Registrar/Function';
const DAY_MS = 86_400_000;

/** A cluster with the pools `a`, `b` and `c`, after a call of `metricDueTasks()` for each of `calls`. */
function templateAfter(...calls: string[]): Synthesised {
  const stack = makeStack();
  const shop = new TenureCluster(stack, 'Shop', { cluster: 'shop' });
  const pools = new Map(['a', 'b', 'c'].map((name) => [name, shop.addPool(name)]));
  for (const name of calls) pools.get(name)!.metricDueTasks();
  return new Synthesised(stack);
}

test('the call adds only a variable, and the permission to read whether that pool is paused', () => {
  const [before, after] = [templateAfter(), templateAfter('a', 'b', 'a')];
  expect(Object.keys(after.resources)).toEqual(Object.keys(before.resources));
  expect(before.environment(REGISTRAR)).not.toHaveProperty('TENURE_DUE_TASKS_OF');
  expect(after.environment(REGISTRAR)).toEqual({ ...before.environment(REGISTRAR), TENURE_DUE_TASKS_OF: 'a,b' });
  const linesOf = (template: Synthesised) => Object.values(template.permissions()).flat();
  expect(linesOf(after).filter((line) => !linesOf(before).includes(line))).toEqual(
    ['a', 'b'].map(
      (pool) =>
        `dynamodb:GetItem on Shop/Work.Arn if {"ForAllValues:StringEquals":{"dynamodb:LeadingKeys":["task#shop#${pool}#"]}}`,
    ),
  );
});

test("the metric is the stack's own series if that is emitted, and needs monitoring", () => {
  const dimensionsWith = (monitoring: TenureClusterProps['monitoring']) => {
    const shop = new TenureCluster(makeStack(), 'Shop', { cluster: 'shop', monitoring });
    return Object.keys(shop.addPool('a').metricDueTasks().dimensions!).sort();
  };
  expect(dimensionsWith({ alarms: false, dashboard: false })).toEqual(['Cluster', 'Pool', 'Table']);
  expect(dimensionsWith({ series: 'name' })).toEqual(['Cluster', 'Pool']);
  expect(() => dimensionsWith(false)).toThrow('pass `monitoring: { alarms: false, dashboard: false }`');
});

test('the registrar emits the tasks that run or wait, and no value for a paused or unreadable pool', async () => {
  const { client, endpoint, tableName } = await freshTable();
  const workTable = `${tableName}-work`;
  await createWorkTable({ client, tableName: workTable });
  const variables = { TENURE_CLUSTER: 'shop', TENURE_TABLE: tableName, TENURE_DUE_TASKS_OF: 'a,b' };
  for (const [name, value] of Object.entries({ ...engineEnv(endpoint), ...variables })) vi.stubEnv(name, value);
  const { handler } = await import('../../../../lambda/registrar.js');
  const emitted = async (pool = 'a') => {
    const { mock } = vi.mocked(writeMetrics).mockClear();
    await handler({}, { getRemainingTimeInMillis: () => 60_000 });
    return mock.calls.find(([{ Pool }]) => Pool === pool)![2];
  };
  const cluster = new Cluster({ name: 'shop', tableName, client, leaseMs: 10_000, pollMs: 50 });
  const poolOf = (name: string) => new Workforce({ cluster, name, tableName: workTable, lanes: 1 });
  const [pool, other] = [poolOf('a'), poolOf('c')];
  onTestFinished(async () => {
    await Promise.all([pool.close({ graceMs: 0 }), other.close()]);
    await cluster.close();
    vi.unstubAllEnvs();
  });
  const submit = (length: number, options: object) =>
    pool.scatter(Array.from({ length }, () => ({ payload: 0, ...options })));

  await other.submit(0);
  expect(await emitted('c')).not.toHaveProperty('DueTasks');
  await submit(101, { delayMs: DAY_MS });
  expect(await emitted(), 'delayed').toMatchObject({ DueTasks: 0 });
  {
    const { clock } = cluster.context;
    const now = clock.now.bind(clock);
    using _ahead = vi.spyOn(clock, 'now').mockImplementation(() => ({ ...now(), wall: now().wall + 600_000 }));
    await submit(12, { priority: 3 });
  }
  expect(await emitted(), 'behind a page of delayed tasks, by a fast clock').toMatchObject({ DueTasks: 12 });
  await submit(3, { priority: 3, group: 'g', ordered: true });
  expect(await emitted(), 'an ordered group').toMatchObject({ DueTasks: 13 });
  {
    using _unreadable = vi.spyOn(Doorbell.prototype, 'read').mockRejectedValue(new Error('denied'));
    expect(await emitted()).not.toHaveProperty('DueTasks');
  }

  let running = 0;
  pool.work(await cluster.join(), ({ signal }) => {
    running += 1;
    return new Promise<void>((resolve) => signal.addEventListener('abort', () => resolve()));
  });
  await until('all slots to be busy', () => running === 10);
  expect(await emitted(), 'running').toMatchObject({ DueTasks: 13 });
  await pool.pause();
  expect(await emitted()).not.toHaveProperty('DueTasks');
  await pool.resume();
  await submit(100, { priority: 3 });
  expect(await emitted(), 'the ceiling').toMatchObject({ DueTasks: 100 });
});

describe('the example, which passes cdk-nag and the rules', () => {
  interface Step {
    readonly MetricIntervalLowerBound?: number;
    readonly MetricIntervalUpperBound?: number;
    readonly ScalingAdjustment: number;
  }

  let template: Synthesised;
  beforeAll(() => {
    const app = makeApp();
    const platform = makeStack({ app });
    const network = { vpcId: 'vpc-12345678', availabilityZones: ['a'], privateSubnetIds: ['subnet-01234567'] };
    const vpc = Vpc.fromVpcAttributes(platform, 'Vpc', network);
    const cluster = new ecs.Cluster(platform, 'Cluster', { vpc, containerInsightsV2: ecs.ContainerInsights.ENABLED });
    const image = ecs.ContainerImage.fromRegistry('worker');
    template = new Synthesised(withNag(new ScaledWorkersStack(app, 'Workers', { cluster, image })));
  });

  /** The capacities that the policies set for this number of due tasks. */
  function capacitiesAt(due: number): number[] {
    const triggers = Object.values(template.of('AWS::CloudWatch::Alarm')).filter((alarm) =>
      JSON.stringify(alarm).includes('"MetricName":"DueTasks"'),
    );
    return triggers.flatMap(({ Properties: { Threshold, ComparisonOperator, AlarmActions } }) => {
      const excess = due - Number(Threshold);
      const isLower = ComparisonOperator === 'LessThanOrEqualToThreshold';
      if (isLower ? excess > 0 : excess < 0) return [];
      const policy = template.resources[template.text((AlarmActions as unknown[])[0])]!.Properties;
      const scaling = policy.StepScalingPolicyConfiguration as { AdjustmentType: string; StepAdjustments: Step[] };
      expect(scaling.AdjustmentType).toBe('ExactCapacity');
      return scaling.StepAdjustments.filter(
        ({ MetricIntervalLowerBound: from = -Infinity, MetricIntervalUpperBound: to = Infinity }) =>
          isLower ? from < excess && excess <= to : from <= excess && excess < to,
      ).map((step) => step.ScalingAdjustment);
    });
  }

  test('runs a worker for every ten due tasks, from 0 to 10', () => {
    const target = template.only('AWS::ApplicationAutoScaling::ScalableTarget');
    expect(target).toMatchObject({ MinCapacity: 0, MaxCapacity: 10 });
    expect([0, 1, 10, 11, 90, 91, 6_400].map(capacitiesAt)).toEqual([[0], [1], [1], [2], [9], [10], [10]]);
  });

  test('has alarms for missing metrics and overdue tasks, but none for zero workers', () => {
    const alarms = template.of('AWS::CloudWatch::Alarm');
    expect(alarms['Shop/Monitoring/NoMembers']?.Properties).toMatchObject({
      ComparisonOperator: 'LessThanThreshold',
      Threshold: 0,
      TreatMissingData: 'breaching',
    });
    expect(alarms).toHaveProperty(['Shop/Monitoring/Pool-sums/OldestTask']);
    expect(alarms).not.toHaveProperty(['Shop/Monitoring/Pool-sums/LanesUnowned']);
  });
});
