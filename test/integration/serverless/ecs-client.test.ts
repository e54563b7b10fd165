/** The requests of a container job, over real sockets. */
import { DynamoDBClient } from '@aws-sdk/client-dynamodb';
import { expect, test } from 'vitest';
import { ecsClient } from '../../../lib/serverless/jobs/container/ecs-client.js';
import { recordingServer } from './recording-server.js';

async function serve(answer) {
  const { endpoint, requests } = await recordingServer(answer);
  const credentials = { accessKeyId: 'test', secretAccessKey: 'test' };
  return { requests, ecs: ecsClient(new DynamoDBClient({ region: 'eu-west-1', credentials, endpoint }), endpoint) };
}

test('a request is signed for the given time, which limits how late ECS accepts it', async () => {
  const { ecs, requests } = await serve((_, response) => response.end('{"tasks":[]}'));
  expect(await ecs('RunTask', {}, Date.UTC(2026, 0, 2, 3))).toEqual({ status: 200, body: { tasks: [] } });
  expect(requests[0].headers).toMatchObject({
    'x-amz-date': '20260102T030000Z',
    authorization: expect.stringContaining('/20260102/eu-west-1/ecs/'),
  });
});

test("a proxy's error page keeps its status", async () => {
  const { ecs } = await serve((_, response) => response.writeHead(502).end('<html>Sorry</html>'));
  expect(await ecs('RunTask', {}, Date.now())).toEqual({ status: 502, body: {} });
});

test('a response that breaks off is not taken for one without tasks, and nothing is sent again', async () => {
  const { ecs, requests } = await serve((_, response) => response.write('{', () => response.socket.end()));
  await expect(ecs('RunTask', {}, Date.now())).rejects.toMatchObject({ code: 'ECONNRESET' });
  expect(requests).toHaveLength(1);
});
