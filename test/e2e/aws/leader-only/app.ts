/** A test app: three `leaderOnly()` functions without options, behind a queue, a stream and asynchronous events. */
import { App, CfnOutput, Duration, RemovalPolicy, Stack } from 'aws-cdk-lib';
import { AttributeType, StreamViewType, Table } from 'aws-cdk-lib/aws-dynamodb';
import { StartingPosition } from 'aws-cdk-lib/aws-lambda';
import { SqsDestination } from 'aws-cdk-lib/aws-lambda-destinations';
import { DynamoEventSource, SqsEventSource } from 'aws-cdk-lib/aws-lambda-event-sources';
import { Queue } from 'aws-cdk-lib/aws-sqs';
import { LeaseTable } from '../../../../lib/cloud/index.js';
import { consumerFunction } from '../../../support/lambda-runtime/consumer-function.js';

const TIMEOUT_S = 30;

const app = new App();
const stack = new Stack(app, app.node.getContext('stackName'));
const removalPolicy = RemovalPolicy.DESTROY;
const leases = new LeaseTable(stack, 'Leases', { removalPolicy });

function consumerOf(election: string) {
  const consumer = consumerFunction(stack, election, TIMEOUT_S);
  consumer.addEnvironment('TENURE_TABLE', leases.tableName).addEnvironment('TENURE_ELECTION', election);
  leases.grantCandidate(consumer, election);
  return consumer;
}

const queue = new Queue(stack, 'Messages', { visibilityTimeout: Duration.seconds(TIMEOUT_S) });
// Without a window, two messages that are sent together can arrive in two batches.
const inPairs = { batchSize: 2, maxBatchingWindow: Duration.seconds(1) };
consumerOf('queue').addEventSource(new SqsEventSource(queue, { ...inPairs, reportBatchItemFailures: true }));

const partitionKey = { name: 'id', type: AttributeType.STRING };
const table = new Table(stack, 'Records', { partitionKey, stream: StreamViewType.KEYS_ONLY, removalPolicy });
// The emulator ignores a stream's partial batch response, so this handler returns none.
consumerOf('stream')
  .addEnvironment('REPORTS_FAILURES', 'false')
  .addEventSource(new DynamoEventSource(table, { startingPosition: StartingPosition.TRIM_HORIZON }));

const failures = new Queue(stack, 'Failures');
consumerOf('event').configureAsyncInvoke({ onFailure: new SqsDestination(failures) });

const outputs = { QueueUrl: queue.queueUrl, RecordsTable: table.tableName, FailuresUrl: failures.queueUrl };
for (const [name, value] of Object.entries(outputs)) new CfnOutput(stack, name, { value });
