/**
 * The CDK app, which cdk.json starts. Besides `tenure`, it needs `aws-cdk-lib`, `constructs`, `esbuild`, `tsx`,
 * `@aws-sdk/client-dynamodb` and `@aws-sdk/lib-dynamodb`. Run `npx cdk deploy` in this folder.
 */
import { App } from 'aws-cdk-lib';
import { OrderLocksStack } from './stack.js';

new OrderLocksStack(new App(), 'OrderLocks');
