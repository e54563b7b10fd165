/** The measurements of a ZooKeeper server or gateway, all made with the same client. */

import { type Packet, WireClient } from '../lib/cells/zookeeper/wire/client.js';
import { OPERATION } from '../lib/cells/zookeeper/wire/codes.js';

const DATA = Buffer.alloc(100, 'x');

export const create = (client: WireClient, path: string, mode = 0, data: Buffer = DATA): Promise<Packet> =>
  client.request(OPERATION.create, (body) => {
    body.text(path).bytes(data);
    body.list([31], (perms) => body.int(perms).text('world').text('anyone')).int(mode);
  });
export const set = (client: WireClient, path: string, data: Buffer = DATA) =>
  client.request(OPERATION.setData, (body) => body.text(path).bytes(data).int(-1));
const get = (client: WireClient, path: string) =>
  client.request(OPERATION.getData, (body) => body.text(path).boolean(false));

export async function answered(request: Promise<Packet>): Promise<Packet> {
  const packet = await request;
  if (packet.error !== 0) throw new Error(`A request of the bench was refused: ${packet.error}.`);
  return packet;
}

async function times(count: number, once: (n: number) => Promise<unknown>): Promise<number[]> {
  const found: number[] = [];
  for (let n = 0; n < count; n += 1) {
    const began = performance.now();
    await once(n);
    found.push(performance.now() - began);
  }
  return found;
}

/** The latency of each request of a sequential client, in ms. */
export async function latencies(port: number, root: string, count: number) {
  const client = await WireClient.connect(port);
  await answered(create(client, root));
  await times(count, (n) => answered(create(client, `${root}/warm-${n}`))); // warms up the server's JIT
  const found = {
    set: await times(count, () => answered(set(client, root))),
    get: await times(count, () => answered(get(client, root))),
  };
  await client.hangUp();
  return found;
}

/** Writes per second, with this many in flight. */
export async function writesPerSecond(port: number, root: string, outstanding: number, count: number): Promise<number> {
  const client = await WireClient.connect(port);
  await create(client, root);
  let left = count;
  const began = performance.now();
  const writer = async () => {
    while (left > 0) {
      left -= 1;
      await answered(set(client, root));
    }
  };
  await Promise.all(Array.from({ length: outstanding }, writer));
  const seconds = (performance.now() - began) / 1000;
  await client.hangUp();
  return count / seconds;
}

/** Milliseconds from sending a write until a watching client gets its event. */
export async function eventsAfter(port: number, root: string, count: number): Promise<number[]> {
  const writer = await WireClient.connect(port);
  const watcher = await WireClient.connect(port);
  await create(writer, root);
  await answered(watcher.request(OPERATION.addWatch, (body) => body.text(root).int(0)));
  const found = await times(count, async () => {
    const event = new Promise((heard) => {
      watcher.onEvent = heard;
    });
    await Promise.all([event, answered(set(writer, root))]);
  });
  await Promise.all([writer.hangUp(), watcher.hangUp()]);
  return found;
}

/** Opens `count` sessions. */
export async function openSessions(port: number, count: number): Promise<WireClient[]> {
  const clients: WireClient[] = [];
  while (clients.length < count) {
    const some = Array.from({ length: Math.min(100, count - clients.length) }, () => WireClient.connect(port));
    clients.push(...(await Promise.all(some)));
  }
  return clients;
}
