/** The app of the part `election`. The queue that receives its events is in the stack, so that it goes with the stack. */
import { fileURLToPath } from 'node:url';
import { App, CfnOutput, RemovalPolicy, Stack } from 'aws-cdk-lib';
import { Rule } from 'aws-cdk-lib/aws-events';
import { SqsQueue } from 'aws-cdk-lib/aws-events-targets';
import { Queue } from 'aws-cdk-lib/aws-sqs';
import { ServerlessElection } from '../../../../../lib/cloud/index.js';
import { EVENT_SOURCE } from '../../../../../lib/names/leadership-events.js';
import { PROBE } from '../../bus.js';

const app = new App();
const stack = new Stack(app, app.node.getContext('stackName'));
const election: string = app.node.getContext('election');
const removalPolicy = RemovalPolicy.DESTROY;

// With the default timeout, the checks end before the first relay, whose new term would void the order to die.
const { bus, leadershipEvents } = new ServerlessElection(stack, 'Election', {
  election,
  candidates: [1, 2, 3].map((number) => ({ id: `${election}-${number}` })),
  work: { entry: fileURLToPath(new URL('../../elections/work.ts', import.meta.url)) },
  // The checks cause six elections, which is above the default threshold. One more is no flapping.
  monitoring: { alarms: { flapping: { threshold: 7 } } },
  removalPolicy,
});
const heard = new Queue(stack, 'Heard', { removalPolicy });
new Rule(stack, 'Hear', {
  eventBus: bus,
  eventPattern: { source: [EVENT_SOURCE, PROBE] },
  targets: [new SqsQueue(heard)],
});
new CfnOutput(stack, 'Publisher', { value: leadershipEvents.function.functionName });
new CfnOutput(stack, 'HeardUrl', { value: heard.queueUrl });
