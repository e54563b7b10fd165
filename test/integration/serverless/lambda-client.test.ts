/** The requests of a function job, over real sockets. */
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import type { IncomingMessage, RequestListener } from 'node:http';
import { Socket } from 'node:net';
import { DynamoDBClient } from '@aws-sdk/client-dynamodb';
import { InvokeCommand, LambdaClient } from '@aws-sdk/client-lambda';
import { expect, onTestFinished, test, vi } from 'vitest';
import { kindOfError } from '../../../lib/serverless/jobs/function/invoke-errors.js';
import { lambdaClient } from '../../../lib/serverless/jobs/function/lambda-client.js';
import { outcomeOf, timeoutOf } from '../../../lib/serverless/jobs/function/replies.js';
import { recordingServer } from './recording-server.js';

const arn = 'arn:aws:lambda:eu-west-1:123456789012:function:report:$LATEST';
const credentials = { accessKeyId: 'test', secretAccessKey: 'test' };
const { signal } = new AbortController();

async function serve(answer: RequestListener) {
  const { server, endpoint, requests } = await recordingServer(answer);
  const signer = new DynamoDBClient({ region: 'us-east-1', credentials, endpoint });
  return { server, endpoint, requests, lambda: lambdaClient(signer, { arn, urlSuffix: 'invalid' }, endpoint) };
}

test("the path and the signature are those of the SDK, in the function's Region", async () => {
  const { lambda, endpoint, requests } = await serve((_, response) => response.end('{"Timeout":3}'));
  const sdk = new LambdaClient({ region: 'eu-west-1', credentials, endpoint });
  onTestFinished(() => sdk.destroy());
  expect(outcomeOf(await lambda.invoke('{"name":"é"}', signal))).toEqual({ is: 'done' });
  await sdk.send(new InvokeCommand({ FunctionName: arn }));
  const [{ url, headers }, { url: path }] = requests as [IncomingMessage, IncomingMessage];
  const signingDate = new Date(`${headers['x-amz-date']}`.replace(/(....)(..)(..T..)(..)/, '$1-$2-$3:$4:'));
  const sent = { host: headers.host!, 'content-type': headers['content-type']! };
  const signed = await (await sdk.config.signer()).sign(
    { protocol: 'http:', hostname: '127.0.0.1', method: 'POST', path: path!, headers: sent, body: '{"name":"é"}' },
    { signingDate },
  );
  expect([url, headers.authorization]).toEqual([path, signed.headers.authorization]);
  expect(timeoutOf(await lambda.getConfiguration(signal))).toBe(3_000);
});

test.for<[string, string, RequestListener]>([
  ['before the response', 'unknown', ({ socket }) => socket.resetAndDestroy()],
  ['in its body', 'done', ({ socket }, response) => response.write('{', () => socket.end())],
])('if the connection breaks %s, the outcome is %s, and nothing is sent again', async ([, is, answer]) => {
  const { lambda, requests } = await serve(answer);
  expect([outcomeOf(await lambda.invoke('{}', signal)).is, requests.length]).toEqual([is, 1]);
});

test('every error that the SDK lists for Invoke is classified', () => {
  const file = '../../../node_modules/@aws-sdk/client-lambda/dist-types/commands/InvokeCommand.d.ts';
  const names = readFileSync(new URL(file, import.meta.url), 'utf8').match(/(?<=@throws \{@link )\w+(?=\} \()/g)!;
  expect(names).toContain('ServiceException');
  expect(names.filter((name) => kindOfError(name) === undefined)).toEqual([]);
});

test('a refused connection has started nothing', async () => {
  const { lambda, server } = await serve(() => {});
  await once(server.close(), 'close');
  expect(outcomeOf(await lambda.invoke('{}', signal)).is).toBe('unstarted');
});

test('a silent connection has TCP keep-alive, and can be given up', async () => {
  using setKeepAlive = vi.spyOn(Socket.prototype, 'setKeepAlive');
  const stop = new AbortController();
  const { lambda } = await serve(() => stop.abort());
  expect(outcomeOf(await lambda.invoke('{}', stop.signal)).is).toBe('unknown');
  expect(setKeepAlive).toHaveBeenLastCalledWith(true, 60_000);
});

test.each([
  [429, 'unstarted'],
  [403, 'failed'],
  [408, 'unknown'],
  [502, 'unknown'],
])("a proxy's page with status %i has the outcome %s", async (status, is) => {
  const { lambda } = await serve((_, response) => response.writeHead(status).end('<html>Sorry</html>'));
  const outcome = outcomeOf(await lambda.invoke('{}', signal));
  expect(outcome).toMatchObject({ is, error: { message: `Lambda answered with status ${status}.` } });
});

test.each([
  ['Segmentation fault', { name: 'Unhandled', message: "See the function's log." }],
  ['{"errorType":"Refused","errorMessage":{"order":7}}', { name: 'Refused', message: '{"order":7}' }],
])("a custom runtime's error %s fails the try", async (body, error) => {
  const { lambda } = await serve((_, response) => response.setHeader('x-amz-function-error', 'Unhandled').end(body));
  expect(outcomeOf(await lambda.invoke('{}', signal))).toMatchObject({ is: 'failed', error });
});
