/** Invokes the deployed function of a container job once, beside an ECS that has one task. Prints the operations that ECS received. */
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { pathToFileURL } from 'node:url';
import { programInput } from '../builds.js';
import { CLUSTER, TASK } from '../stored/container-run.js';

const { input } = programInput<{ handlerFile: string; tableName: string; task: object }>();

const operations: string[] = [];
const ecs = createServer((request, response) => {
  operations.push(`${request.headers['x-amz-target']}`.split('.')[1]!);
  const reply = { tasks: [{ taskArn: TASK, ...input.task }], failures: [] };
  request.resume().on('end', () => response.end(JSON.stringify(reply)));
});
await once(ecs.listen(0, '127.0.0.1'), 'listening');
const endpoint = `http://127.0.0.1:${(ecs.address() as AddressInfo).port}`;

// The task's time is not up however old the dump is, and only a requested run is due.
const container = { endpoint, cluster: CLUSTER, name: 'work', timeoutMs: 100 * 365 * 86_400_000 };
Object.assign(process.env, {
  AWS_ENDPOINT_URL_ECS: endpoint,
  TENURE_TABLE: input.tableName,
  TENURE_ELECTION: 'job-container',
  TENURE_JOB: JSON.stringify({ cron: '0 0 29 2 *', timeZone: 'UTC', startingDeadlineMs: 60_000 }),
  TENURE_JOB_CONTAINER: JSON.stringify({ ...container, launch: { taskDefinition: 'work:1' } }),
});
const { handler } = await import(pathToFileURL(input.handlerFile).href);
await handler({}, { awsRequestId: 'tick', functionName: 'job', getRemainingTimeInMillis: () => 60_000 });
process.stdout.write(`\n${JSON.stringify(operations)}`, () => process.exit());
