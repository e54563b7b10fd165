/** The app of the part `access`: examples/order-locks, the lease API on the same table, and a role for each grant. */
import { App, CfnOutput, RemovalPolicies, RemovalPolicy } from 'aws-cdk-lib';
import { CfnGlobalTable } from 'aws-cdk-lib/aws-dynamodb';
import { AccountRootPrincipal, Effect, PolicyStatement, Role } from 'aws-cdk-lib/aws-iam';
import type { IFunction } from 'aws-cdk-lib/aws-lambda';
import { OrderLocksStack } from '../../../../../examples/order-locks/stack.js';
import { LeaseApi, type LeaseTable } from '../../../../../lib/cloud/index.js';

const app = new App();
const stack = new OrderLocksStack(app, app.node.getContext('stackName'));
const table = stack.node.findChild('Locks') as LeaseTable;
const role = (name: string): Role => {
  const made = new Role(stack, name, { assumedBy: new AccountRootPrincipal() });
  new CfnOutput(stack, `${name}Arn`, { value: made.roleArn });
  return made;
};

const elections = [app.node.getContext('served')];
const lock: string = app.node.getContext('lock');
const api = new LeaseApi(stack, 'Api', { table, elections, locks: [lock], logRemovalPolicy: RemovalPolicy.DESTROY });
api.grantInvoke(role('Worker'));
api.grantLock(role('Holder'), lock);
table.grantCandidate(role('Candidate'), app.node.getContext('election'));
table.grantLock(role('Locker'), lock);
new CfnOutput(stack, 'Url', { value: api.url });
new CfnOutput(stack, 'TableName', { value: table.tableName });

// Otherwise a late log line would recreate the example's log group after the stack has gone.
const noLogGroups = new PolicyStatement({ effect: Effect.DENY, actions: ['logs:CreateLogGroup'], resources: ['*'] });
(stack.node.findChild('AddLines') as IFunction).addToRolePolicy(noLogGroups);
// The example keeps its data.
RemovalPolicies.of(stack).destroy();
const resource = table.node.findAll().find((one) => one instanceof CfnGlobalTable)!;
resource.addPropertyOverride('Replicas.0.DeletionProtectionEnabled', false);
