/** The removal of a stack by `npm run e2e -- --aws`, when CloudFormation does what the emulator never does. */
import { DeleteStackCommand } from '@aws-sdk/client-cloudformation';
import { expect, test } from 'vitest';
import type { Part } from '../../e2e/aws/account/part.js';
import { remove } from '../../e2e/aws/account/removal.js';
import type { Cloud } from '../../e2e/aws/cloud.js';
import { Environment } from '../../e2e/aws/environment.js';
import { Report } from '../../e2e/aws/report.js';

test.each([
  ['repeats a deletion that failed', ['DELETE_FAILED', 'DELETE_COMPLETE'], 'DELETE_COMPLETE', true],
  [
    'reports a deletion that keeps failing',
    ['DELETE_FAILED', 'DELETE_FAILED', 'DELETE_FAILED'],
    'DELETE_FAILED',
    false,
  ],
  ['reports a resource that the deletion skipped', ['DELETE_COMPLETE'], 'DELETE_SKIPPED', false],
])('it %s', async (_, statuses, ResourceStatus, isRemoved) => {
  const steps: string[] = [];
  let deletions = 0;
  const send = async (command: object) => {
    if (command instanceof DeleteStackCommand) {
      deletions += 1;
      steps.push('delete');
    }
    return { Stacks: [{ StackId: 'id', StackStatus: statuses[deletions - 1] ?? 'CREATE_COMPLETE' }] };
  };
  const resourcesOf = async () => [
    { ResourceType: 'AWS::EC2::Subnet', PhysicalResourceId: 'subnet-1', ResourceStatus },
  ];
  const part = { beforeRemoval: async () => void steps.push('prepare') } as unknown as Part;
  const report = new Report(() => {});
  const world = new Environment({ formation: { send }, resourcesOf } as unknown as Cloud, report);

  expect(await remove(world, part, 'stack')).toBe(isRemoved);
  expect(steps).toEqual(statuses.flatMap(() => ['prepare', 'delete']));
  const failed = { outcome: 'failed', detail: expect.stringContaining('subnet-1') };
  expect(report.lines).toMatchObject([isRemoved ? { outcome: 'passed' } : failed]);
});
