/** The CDK app: `npx cdk deploy` creates a serverless election. Its settings are in cdk.json; see config.ts. */
import { App, Validations } from 'aws-cdk-lib';
import { AwsSolutionsChecks } from 'cdk-nag';
import { TenureRules } from '../lib/cloud/index.js';
import { readConfig } from './config.js';
import { TenureStack } from './stack.js';

const app = new App();
const config = readConfig(app.node.getAllContext(), (message) => console.warn(`Warning: ${message}`));
if (config.monitoring && config.alarmEmail === undefined)
  console.warn('Note: the alarms will notify nobody. To receive them, add -c alarmEmail=ADDRESS.');
new TenureStack(app, config.stackName, config, {
  description: `Tenure: leader election "${config.election}" without servers`,
  env: {
    account: process.env.CDK_DEFAULT_ACCOUNT,
    region: config.region ?? process.env.CDK_DEFAULT_REGION,
  },
});
Validations.of(app).addPlugins(new AwsSolutionsChecks(app), new TenureRules());
