/** A test app: a cluster with a pool, a Lambda worker, and a role for members that run elsewhere. */
import { App, CfnOutput, RemovalPolicy, Stack } from 'aws-cdk-lib';
import { AccountRootPrincipal, Role } from 'aws-cdk-lib/aws-iam';
import { TenureCluster } from '../../../../lib/cloud/index.js';

const app = new App();
const stack = new Stack(app, String(app.node.tryGetContext('stackName')));
const shop = new TenureCluster(stack, 'Shop', {
  cluster: 'shop',
  leaseMs: 10_000,
  removalPolicy: RemovalPolicy.DESTROY,
});
const sums = shop.addPool('sums');
const worker = sums.addLambdaWorker({ work: { entry: 'examples/workforce/lambda.ts' } });
const member = new Role(stack, 'Member', { assumedBy: new AccountRootPrincipal() });
shop.connect(member);
sums.grantSubmit(member);
const outputs = {
  Table: shop.table.tableName,
  WorkTable: shop.workTable!.tableName,
  Bus: shop.bus!.eventBusName,
  Registrar: shop.registrar.function.functionName,
  Worker: worker.function.functionName,
  MemberArn: member.roleArn,
};
for (const [name, value] of Object.entries(outputs)) new CfnOutput(stack, name, { value });
