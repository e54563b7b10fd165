/** A test app: the demo's stack without its container image, and with a task role that the test can assume. */
import { App, CfnOutput, DefaultStackSynthesizer, type DockerImageAssetLocation } from 'aws-cdk-lib';
import type { TaskDefinition } from 'aws-cdk-lib/aws-ecs';
import { AccountRootPrincipal, PolicyStatement, type Role } from 'aws-cdk-lib/aws-iam';
import { readConfig } from '../../../../bin/config.js';
import { TenureStack } from '../../../../bin/stack.js';

/** Without Docker, the emulator creates the service but runs no tasks. */
class WithoutImages extends DefaultStackSynthesizer {
  override addDockerImageAsset(): DockerImageAssetLocation {
    return { imageUri: 'tenure', repositoryName: 'tenure' };
  }
}

const app = new App();
const config = readConfig(app.node.getAllContext());
const stack = new TenureStack(app, config.stackName, config, { synthesizer: new WithoutImages() });
const task = stack.ecs!.node.findChild('Task') as TaskDefinition;
const trust = new PolicyStatement({ actions: ['sts:AssumeRole'], principals: [new AccountRootPrincipal()] });
(task.taskRole as Role).assumeRolePolicy!.addStatements(trust);
new CfnOutput(stack, 'TaskDefinitionArn', { value: task.taskDefinitionArn });
new CfnOutput(stack, 'TaskRoleArn', { value: task.taskRole.roleArn });
