/** Release on crash: which stopped task revokes which leader, and when that confirms its death. */
import { describe, expect } from 'vitest';
import { type EcsTaskState, parseTaskState, revokeStoppedLeader } from '../../../lib/serverless/task-stopped.js';
import { test } from '../../support/virtual-scene.js';

const TASK = '3eb5301983c54a0e8c2ee4f3bb6a4e4f';

/** The event as AWS documents it, reduced to the relevant fields and a few others. */
const stopped = (detail: object = {}) => ({
  version: '0',
  id: '3317b2af-7005-947d-b652-f55e762e571a',
  'detail-type': 'ECS Task State Change',
  source: 'aws.ecs',
  account: '111122223333',
  time: '2026-11-21T17:57:58Z',
  region: 'us-west-2',
  resources: [`arn:aws:ecs:us-west-2:111122223333:task/FargateCluster/${TASK}`],
  detail: {
    clusterArn: 'arn:aws:ecs:us-west-2:111122223333:cluster/FargateCluster',
    desiredStatus: 'STOPPED',
    lastStatus: 'STOPPED',
    launchType: 'FARGATE',
    stopCode: 'EssentialContainerExited',
    taskArn: `arn:aws:ecs:us-west-2:111122223333:task/FargateCluster/${TASK}`,
    ...detail,
  },
});

describe('parsing the event', () => {
  const on = { taskId: TASK, stopped: true };
  test.each<[string, object, EcsTaskState]>([
    ['Fargate', {}, { ...on, isProof: true }],
    ['an EC2 instance', { launchType: 'EC2' }, { ...on, isProof: false }],
    ['elsewhere', { launchType: 'EXTERNAL' }, { ...on, isProof: false }],
    ['Fargate Spot', { launchType: undefined, capacityProviderName: 'FARGATE_SPOT' }, { ...on, isProof: true }],
    [
      'a provider with a similar name',
      { launchType: undefined, capacityProviderName: 'FARGATE_LIKE' },
      { ...on, isProof: false },
    ],
    ['the old ARN format', { taskArn: `arn:aws:ecs:us-west-2:111122223333:task/${TASK}` }, { ...on, isProof: true }],
    ['not stopped yet', { lastStatus: 'STOPPING' }, { taskId: TASK, stopped: false, isProof: true }],
  ])('%s', (_title, detail, state) => {
    expect(parseTaskState(stopped(detail))).toEqual(state);
  });

  test.each<[string, unknown]>([
    ['nothing', undefined],
    ['another kind', { ...stopped(), 'detail-type': 'ECS Service Action' }],
    ['another source', { ...stopped(), source: 'my.ecs' }],
    ['an invalid ARN', stopped({ taskArn: 'task' })],
    ['no state', stopped({ lastStatus: undefined })],
  ])('%s is refused and quoted', (_title, event) => {
    expect(parseTaskState(event)).toEqual({ malformed: expect.stringMatching(/expected an event.*but got/) });
  });
});

const FARGATE: EcsTaskState = { taskId: TASK, stopped: true, isProof: true };

describe('the leader', () => {
  test('on a stopped Fargate task is confirmed dead, so its successor need not wait for the lease', async ({
    scene,
  }) => {
    for (const id of [`task-${TASK}-0a1b2c3d`, `task-${TASK}`, TASK]) {
      const leader = scene.candidate({ id });
      const { term } = await leader.lead();
      const handler = scene.candidate({ id: 'undertaker' });
      expect(await revokeStoppedLeader(handler.election, FARGATE)).toMatchObject({ revoked: true });
      expect(await leader.office()).toMatchObject({
        term,
        holder: undefined,
        reason: 'revoked',
        previous: id,
        dead: true,
      });
      expect(await revokeStoppedLeader(handler.election, FARGATE)).toMatchObject({ revoked: false }); // a duplicate event
    }
  });

  test('on an EC2 instance is revoked without proof of its death, which can be added later', async ({ scene }) => {
    const leader = scene.candidate({ id: `task-${TASK}-1` });
    await leader.lead();
    const handler = scene.candidate({ id: 'undertaker' });
    const outcome = await revokeStoppedLeader(handler.election, { ...FARGATE, isProof: false });
    expect(outcome).toMatchObject({ revoked: true, why: expect.stringMatching(/must expire first/) });
    expect(await leader.office()).toMatchObject({ reason: 'revoked', dead: false });
    expect(await revokeStoppedLeader(handler.election, FARGATE)).toMatchObject({ revoked: true });
    expect(await leader.office()).toMatchObject({ reason: 'revoked', dead: true });
  });

  // Regression: task ids were compared by prefix, and any stopped task revoked any leader.
  test('is left alone if its task is another one or has not stopped', async ({ scene }) => {
    const leader = scene.candidate({ id: `task-${TASK}0-1` });
    await leader.lead();
    const handler = scene.candidate({ id: 'undertaker' });
    expect(await revokeStoppedLeader(handler.election, FARGATE)).toMatchObject({
      revoked: false,
      why: expect.stringMatching(/is not the leader/),
    });
    expect(await revokeStoppedLeader(handler.election, { ...FARGATE, stopped: false })).toMatchObject({
      revoked: false,
    });
    expect((await leader.office()).holder).toBe(`task-${TASK}0-1`);
  });

  test('is not affected if there is no record', async ({ scene }) => {
    const handler = scene.candidate({ id: 'undertaker' });
    expect(await revokeStoppedLeader(handler.election, FARGATE)).toMatchObject({
      revoked: false,
      why: expect.stringMatching(/nobody is/),
    });
    expect(await scene.item()).toBeUndefined();
  });
});
