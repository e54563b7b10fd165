/** Invokes the deployed function of a function job once, beside a local Lambda. Prints the events that its work got. */
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { json } from 'node:stream/consumers';
import { pathToFileURL } from 'node:url';
import { programInput } from '../builds.js';
import type { Tick } from '../stored/function-job.js';

const { input } = programInput<Tick & { tableName: string }>();

const realNow = Date.now;
const shiftMs = input.at === undefined ? 0 : input.at - realNow();
Date.now = () => realNow() + shiftMs;

const events: unknown[] = [];
const lambda = createServer(async (request, response) => {
  if (request.method === 'GET') return response.end(JSON.stringify({ Timeout: 600, State: 'Active' }));
  events.push(await json(request));
  return input.losesReply ? response.destroy() : response.end('null');
});
await once(lambda.listen(0, '127.0.0.1'), 'listening');

Object.assign(process.env, {
  AWS_ENDPOINT_URL_LAMBDA: `http://127.0.0.1:${(lambda.address() as AddressInfo).port}`,
  TENURE_TABLE: input.tableName,
  TENURE_ELECTION: 'job-function',
  TENURE_CANDIDATE: 'invoker',
  // Only a requested run is due.
  TENURE_JOB: JSON.stringify({ cron: '0 0 29 2 *', timeZone: 'UTC' }),
  TENURE_JOB_FUNCTION: JSON.stringify({
    arn: 'arn:aws:lambda:eu-west-1:123456789012:function:work',
    urlSuffix: 'invalid',
  }),
});
const { handler } = await import(pathToFileURL(input.handlerFile).href);
try {
  await handler({}, { awsRequestId: 'tick', functionName: 'job', getRemainingTimeInMillis: () => 900_000 });
} catch (error) {
  if (!input.losesReply) throw error;
}
process.stdout.write(`\n${JSON.stringify(events)}`, () => process.exit());
