/** An election is synthesised with the CDK that is installed here; without bundling, which needs esbuild. */
import { App, Stack, Validations } from 'aws-cdk-lib';
import { ArnPrincipal } from 'aws-cdk-lib/aws-iam';
import { ServerlessElection, TenureRules } from 'tenure/cloud';

const app = new App({ context: { 'aws:cdk:bundling-stacks': [] } });
const stack = new Stack(app, 'Stack', { env: { account: '123456789012', region: 'us-east-1' } });
const election = new ServerlessElection(stack, 'Election', { election: 'smoke', crashRelease: true });
election.grantObserve(new ArnPrincipal('arn:aws:iam::123456789012:role/somebody'));
Validations.of(app).addPlugins(new TenureRules());
const { Resources } = app.synth().getStackByName('Stack').template;
const [table] = Object.values(Resources).filter(({ Type }) => Type === 'AWS::DynamoDB::GlobalTable');
const grants = table.Properties.Replicas[0].ResourcePolicy.PolicyDocument.Statement.filter(
  ({ Effect }) => Effect === 'Allow',
);
// An older CDK could leave the condition out, and let that role read every election.
console.log(JSON.stringify(grants.map(({ Condition }) => Condition)));
