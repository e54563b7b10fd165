/** A test app that is copied into a new project, beside the installed package's example: its stack, with nothing retained. */
import { App, RemovalPolicies } from 'aws-cdk-lib';
import { OrderLocksStack } from './examples/order-locks/stack.js';

const app = new App();
const stack = new OrderLocksStack(app, app.node.getContext('stackName'));
RemovalPolicies.of(stack).destroy();
const locks = stack.node.findChild('Locks').node.findAll();
const table = locks.find(({ cfnResourceType }) => cfnResourceType === 'AWS::DynamoDB::GlobalTable');
table.addPropertyOverride('Replicas.0.DeletionProtectionEnabled', false);
