/** The function of a `ScheduledJob` whose work is another function. The minute tick invokes it. */
import { DynamoDBClient } from '@aws-sdk/client-dynamodb';
import { Election } from '../lib/election/election.js';
import { ENVIRONMENT } from '../lib/names/environment.js';
import { functionJob } from '../lib/serverless/jobs/function/function-job.js';
import { lambdaClient } from '../lib/serverless/jobs/function/lambda-client.js';
import { required } from './shared/environment.js';
import { readEvent } from './shared/job-event.js';
import { jobHandler } from './shared/job-inputs.js';

const endpoint = process.env.AWS_ENDPOINT_URL_LAMBDA ?? process.env.AWS_ENDPOINT_URL;
const lambda = lambdaClient(new DynamoDBClient({}), JSON.parse(required(ENVIRONMENT.jobFunction)), endpoint);

export const handler: ReturnType<typeof functionJob> = jobHandler((options) =>
  functionJob(Election.fromEnvironment(), { lambda, ...readEvent(process.env) }, options),
);
