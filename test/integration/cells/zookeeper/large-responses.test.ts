/** Small requests with large responses: their client gets them, at no cost to other clients. */
import { afterEach, beforeEach, expect, onTestFinished, test, vi } from 'vitest';
import { realClock } from '../../../../lib/base/clock.js';
import { type Gateway, startGateway } from '../../../../lib/cells/gateway/gateway.js';
import { zookeeperProtocol } from '../../../../lib/cells/zookeeper/protocol.js';
import { writeLastPart } from '../../../../lib/cells/zookeeper/server/writes.js';
import { WireClient } from '../../../../lib/cells/zookeeper/wire/client.js';
import { ERROR, OPERATION } from '../../../../lib/cells/zookeeper/wire/codes.js';
import { until } from '../../../support/until.js';

const MB = 1_000_000;

let gateway: Gateway;
let client: WireClient;
beforeEach(async () => {
  // Long enough that no lease or session expires.
  const zookeeper = { port: 0, minSessionTimeoutMs: 600_000 };
  gateway = await startGateway(zookeeperProtocol, { leaseMs: 30_000, zookeeper, admin: { port: 0 } });
  client = await WireClient.connect(gateway.port);
  await set(Buffer.alloc(MB));
});
afterEach(() => gateway.close());

const set = (data: Buffer) => client.request(OPERATION.setData, (body) => body.text('/').bytes(data).int(-1));
const get = () => client.request(OPERATION.getData, (body) => body.text('/').boolean(false));
const getMany = (reader: WireClient, times: number) =>
  reader.request(OPERATION.multiRead, (body) => {
    for (let i = 0; i < times; i += 1) body.int(OPERATION.getData).boolean(false).int(-1).text('/').boolean(false);
    writeLastPart(body);
  });

async function figure(name: string): Promise<number> {
  const answer = await fetch(`${gateway.adminUrl}/commands/monitor`);
  return ((await answer.json()) as Record<string, number>)[name]!;
}

test('large reads queued behind a write are all answered', async () => {
  const [, ...answers] = await Promise.all([set(Buffer.alloc(MB)), ...Array.from({ length: 99 }, get)]);
  expect(answers.map(({ body }) => body.bytes()!.length)).toEqual(Array(99).fill(MB));
});

test('slow readers share one memory limit, and the slowest is disconnected', async () => {
  const stuck: WireClient[] = [];
  for (const megabytes of [65, 60]) {
    const reader = await WireClient.connect(gateway.port);
    stuck.push(reader);
    reader.pause();
    const sent = await figure('packets_sent');
    getMany(reader, megabytes).catch(() => {});
    await until('the response is queued', async () => (await figure('packets_sent')) > sent);
  }
  expect((await getMany(client, 15)).error).toBe(0);
  expect(await figure('num_alive_connections')).toBe(2);
  await Promise.all(stuck.map((reader) => reader.hangUp()));
});

test('a series of oversized responses does not starve other clients', async () => {
  const other = await WireClient.connect(gateway.port);
  // Every step takes a millisecond. By the real clock, a fast machine refuses the whole series within one time budget.
  const { now } = realClock;
  let addedMs = 0;
  const clock = vi.spyOn(realClock, 'now').mockImplementation(() => {
    addedMs += 1;
    return { mono: now().mono + addedMs, wall: now().wall + addedMs };
  });
  onTestFinished(() => clock.mockRestore());

  const written = set(Buffer.alloc(MB));
  const refused = Array.from({ length: 99 }, () => getMany(client, 70));
  await Promise.all([written, refused[0]]);
  await other.request(OPERATION.setData, (body) => body.text('/').bytes(null).int(-1));
  const errors = (await Promise.all(refused)).map(({ error }) => error);
  // The last read sees the other client's write, so its response is small.
  expect([errors[0], errors.at(-1)]).toEqual([ERROR.MARSHALLINGERROR, 0]);
});
