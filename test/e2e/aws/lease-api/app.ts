/** A test app: the lease API on its own table, a role that may call it, and a standby counter. */
import { App, CfnOutput, RemovalPolicy, Stack } from 'aws-cdk-lib';
import { AccountRootPrincipal, Role } from 'aws-cdk-lib/aws-iam';
import { LeaseApi, LeaseTable, StandbyCounter } from '../../../../lib/cloud/index.js';

const app = new App();
const setting = (name: string): string => {
  const value: unknown = app.node.tryGetContext(name);
  if (typeof value === 'string' && value !== '') return value;
  throw new Error(`This app needs \`--context ${name}=...\`, but got ${JSON.stringify(value)}.`);
};

const stack = new Stack(app, setting('stackName'));
const table = new LeaseTable(stack, 'Leases', { removalPolicy: RemovalPolicy.DESTROY });
const election = setting('election');
const common = { table, logRemovalPolicy: RemovalPolicy.DESTROY };
const api = new LeaseApi(stack, 'Api', { ...common, elections: [election] });
const standbyCounter = new StandbyCounter(stack, 'RollCall', { ...common, election });
const worker = new Role(stack, 'Worker', { assumedBy: new AccountRootPrincipal() });
api.grantInvoke(worker);
// It has another permission, but not this one.
const other = new Role(stack, 'Other', { assumedBy: new AccountRootPrincipal() });
table.grantObserve(other, election);
const outputs = {
  Url: api.url,
  WorkerArn: worker.roleArn,
  OtherArn: other.roleArn,
  RollCallName: standbyCounter.function.functionName,
};
for (const [name, value] of Object.entries(outputs)) new CfnOutput(stack, name, { value });
