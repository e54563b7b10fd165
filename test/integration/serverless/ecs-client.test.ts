/** The requests of a container job, over real sockets. */
import { once } from 'node:events';
import { createServer } from 'node:http';
import { DynamoDBClient } from '@aws-sdk/client-dynamodb';
import { expect, onTestFinished, test } from 'vitest';
import { ecsClient } from '../../../lib/serverless/jobs/container/ecs-client.js';

async function serve(answer) {
  const requests = [];
  const server = createServer((request, response) => {
    requests.push(request);
    request.resume().on('end', () => answer(response));
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close());
  const endpoint = `http://127.0.0.1:${server.address().port}`;
  const credentials = { accessKeyId: 'test', secretAccessKey: 'test' };
  return { requests, ecs: ecsClient(new DynamoDBClient({ region: 'eu-west-1', credentials, endpoint }), endpoint) };
}

test('a request is signed for the given time, which limits how late ECS accepts it', async () => {
  const { ecs, requests } = await serve((response) => response.end('{"tasks":[]}'));
  expect(await ecs('RunTask', {}, Date.UTC(2026, 0, 2, 3))).toEqual({ status: 200, body: { tasks: [] } });
  expect(requests[0].headers).toMatchObject({
    'x-amz-date': '20260102T030000Z',
    authorization: expect.stringContaining('/20260102/eu-west-1/ecs/'),
  });
});

test("a proxy's error page keeps its status", async () => {
  const { ecs } = await serve((response) => response.writeHead(502).end('<html>Sorry</html>'));
  expect(await ecs('RunTask', {}, Date.now())).toEqual({ status: 502, body: {} });
});

test('a response that breaks off is not taken for one without tasks, and nothing is sent again', async () => {
  const { ecs, requests } = await serve((response) => response.write('{', () => response.socket.end()));
  await expect(ecs('RunTask', {}, Date.now())).rejects.toThrow();
  expect(requests).toHaveLength(1);
});
