/** A test app: a cell with its gateways, and a role for gateways that run elsewhere. */
import { App, CfnOutput, RemovalPolicy, Stack } from 'aws-cdk-lib';
import { CfnSecurityGroupIngress, SubnetType, Vpc } from 'aws-cdk-lib/aws-ec2';
import { ContainerImage } from 'aws-cdk-lib/aws-ecs';
import { AccountRootPrincipal, Role } from 'aws-cdk-lib/aws-iam';
import { Cell } from '../../../../lib/cloud/index.js';

const app = new App();
const stack = new Stack(app, String(app.node.tryGetContext('stackName')));
const vpc = new Vpc(stack, 'Vpc', {
  maxAzs: 2,
  natGateways: 0,
  restrictDefaultSecurityGroup: false,
  subnetConfiguration: [{ name: 'Inside', subnetType: SubnetType.PRIVATE_ISOLATED }],
});
const cell = new Cell(stack, 'Cell', {
  cell: 'shop',
  vpc,
  vpcSubnets: { subnetType: SubnetType.PRIVATE_ISOLATED },
  // Without Docker, the emulator creates the service but runs no tasks.
  image: ContainerImage.fromRegistry('tenure'),
  removalPolicy: RemovalPolicy.DESTROY,
});
const gateway = new Role(stack, 'Gateway', { assumedBy: new AccountRootPrincipal() });
cell.grantGateway(gateway);
// The emulator has no network, and does not know this type of resource.
for (const one of stack.node.findAll().filter((child) => child instanceof CfnSecurityGroupIngress)) {
  one.node.scope!.node.tryRemoveChild(one.node.id);
}
for (const [name, value] of Object.entries({ Table: cell.table.tableName, GatewayArn: gateway.roleArn })) {
  new CfnOutput(stack, name, { value });
}
