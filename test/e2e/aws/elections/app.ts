/**
 * A test app: several elections on one table, with alarms delivered to a queue. Its settings are `stackName`,
 * `elections` (such as `north=n1,n2 south=s1`), and `table` and `stream` for an existing table.
 */
import { fileURLToPath } from 'node:url';
import { App, CfnOutput, Duration, RemovalPolicy, Stack } from 'aws-cdk-lib';
import { TableV2 } from 'aws-cdk-lib/aws-dynamodb';
import { Topic } from 'aws-cdk-lib/aws-sns';
import { SqsSubscription } from 'aws-cdk-lib/aws-sns-subscriptions';
import { Queue } from 'aws-cdk-lib/aws-sqs';
import { LeaseTable, ServerlessElection } from '../../../../lib/cloud/index.js';

const app = new App();
const setting = (name: string): string => app.node.tryGetContext(name) ?? '';
const stack = new Stack(app, setting('stackName'));
const removalPolicy = RemovalPolicy.DESTROY;

const table = setting('table')
  ? LeaseTable.fromTable(
      stack,
      'Leases',
      TableV2.fromTableAttributes(stack, 'Existing', {
        tableName: setting('table'),
        tableStreamArn: setting('stream'),
      }),
    )
  : new LeaseTable(stack, 'Leases', { removalPolicy });
const pager = new Topic(stack, 'Pager', { enforceSSL: true });
const paged = new Queue(stack, 'Paged', { removalPolicy });
pager.addSubscription(new SqsSubscription(paged, { rawMessageDelivery: true }));

for (const one of setting('elections').split(' ')) {
  const [election = '', ids = ''] = one.split('=');
  new ServerlessElection(stack, election, {
    election,
    table,
    candidates: ids.split(',').map((id) => ({ id })),
    timeout: Duration.seconds(150),
    work: { entry: fileURLToPath(new URL('work.ts', import.meta.url)) },
    monitoring: { topic: pager, dashboard: false },
    removalPolicy,
  });
}
const outputs = { TableName: table.tableName, PagedUrl: paged.queueUrl };
for (const [name, value] of Object.entries(outputs)) new CfnOutput(stack, name, { value });
