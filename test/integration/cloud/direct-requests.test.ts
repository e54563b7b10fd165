/** The manual's way to turn off direct requests in gateways. sharing.test.ts covers the environment of functions. */
import { Vpc } from 'aws-cdk-lib/aws-ec2';
import { FargateTaskDefinition } from 'aws-cdk-lib/aws-ecs';
import { expect, test } from 'vitest';
import { Cell } from '../../../lib/cloud/index.js';
import { DIRECT_REQUESTS } from '../../../lib/dynamo/direct/setting.js';
import { makeStack } from './template.js';

test('the setting reaches standalone gateways and sidecars', () => {
  const stack = makeStack({ region: 'eu-west-1' });
  const cell = new Cell(stack, 'Cell', { cell: 'shop', vpc: new Vpc(stack, 'Vpc') });
  const sidecar = cell.addSidecar(new FargateTaskDefinition(stack, 'Task', { cpu: 512, memoryLimitMiB: 2_048 }));
  for (const container of [cell.gateways!.taskDefinition.defaultContainer!, sidecar]) {
    container.addEnvironment(DIRECT_REQUESTS, 'false');
    const { command, environment } = stack.resolve(container.renderContainerDefinition());
    expect(command[0]).toBe('serve');
    expect(environment).toContainEqual({ name: 'TENURE_DIRECT_REQUESTS', value: 'false' });
  }
});
