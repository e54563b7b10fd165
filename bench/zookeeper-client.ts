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

export async function times(count: number, once: (n: number) => Promise<unknown>): Promise<number[]> {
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
    create: await times(count, (n) => answered(create(client, `${root}/${n}`))),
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
export async function eventsAfter(writes: number, watches: number, root: string, count: number): Promise<number[]> {
  const writer = await WireClient.connect(writes);
  const watcher = await WireClient.connect(watches);
  await create(writer, root);
  await answered(watcher.request(OPERATION.sync, (body) => body.text(root)));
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

/** Milliseconds from a client's death until its ephemeral node is deleted. */
export async function deathOfClient(port: number, root: string, timeoutMs: number): Promise<number> {
  const dying = await WireClient.connect(port, { timeoutMs });
  const watcher = await WireClient.connect(port);
  await answered(create(dying, root, 1));
  await answered(watcher.request(OPERATION.exists, (body) => body.text(root).boolean(true)));
  const event = new Promise((heard) => {
    watcher.onEvent = heard;
  });
  const beganAt = performance.now();
  await dying.hangUp();
  const pings = setInterval(() => void watcher.request(OPERATION.ping), 1_000);
  await event;
  clearInterval(pings);
  await watcher.hangUp();
  return performance.now() - beganAt;
}

/** Milliseconds from a gateway's death until another gateway acknowledges its client's next write. */
export async function deathOfGateway(kill: () => Promise<unknown>, dies: number, lives: number, root: string) {
  const before = await WireClient.connect(dies);
  await answered(create(before, root, 1));
  const beganAt = performance.now();
  await kill();
  await before.closed;
  const after = await WireClient.connect(lives, { session: before.session });
  if (after.session.id === 0n) throw new Error('The session has expired with its gateway.');
  await answered(set(after, root));
  await after.hangUp();
  return performance.now() - beganAt;
}
