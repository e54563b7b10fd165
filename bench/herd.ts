/** A herd: many watchers list one large parent at the same moment, while other clients mind their own business. */
import { createHash } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import type { WireClient } from '../lib/cells/zookeeper/wire/client.js';
import { OPERATION } from '../lib/cells/zookeeper/wire/codes.js';
import type { Herd } from './results.js';
import { cpuMsOf } from './setup.js';
import { answered, create, openSessions, set, times } from './zookeeper-client.js';

export interface HerdSize {
  readonly children: number;
  readonly watchers: number;
  readonly bystanders: number;
}

const PARENT = '/herd';
const BELL = '/herd-bell';

const read = (client: WireClient, operation: number, path: string, watch = false) =>
  answered(client.request(operation, (body) => body.text(path).boolean(watch)));

async function list(client: WireClient): Promise<void> {
  await read(client, OPERATION.getChildren, PARENT);
  client.packets.length = 0;
}

export async function herd(pid: number, port: number, size: HerdSize): Promise<Herd> {
  const owner = (await openSessions(port, 1))[0]!;
  for (const path of [PARENT, BELL]) await answered(create(owner, path));
  const name = (n: number) => createHash('md5').update(`${n}`).digest('hex').slice(0, 16);
  // Ephemeral, so that they end with the session.
  await Promise.all(
    Array.from({ length: size.children }, (_, n) => answered(create(owner, `${PARENT}/${name(n)}`, 1))),
  );

  await times(size.watchers, () => list(owner)); // warms up the server's JIT
  const lists = 2 * size.watchers;
  const before = cpuMsOf(pid);
  await times(lists, () => list(owner));
  const listCpuMs = (cpuMsOf(pid) - before) / lists;

  const watchers = await openSessions(port, size.watchers);
  const bystanders = await openSessions(port, size.bystanders);
  await Promise.all(watchers.map((watcher) => read(watcher, OPERATION.getData, BELL, true)));
  const listed = watchers.map(async (watcher) => {
    const event = new Promise((heard) => {
      watcher.onEvent = heard;
    });
    await Promise.race([event, watcher.closed]);
    await list(watcher);
  });
  let isOver = false;
  let dropped = 0;
  let longestWaitMs = 0;
  const standBy = async (bystander: WireClient) => {
    while (!isOver) {
      const [tookMs] = await times(1, () => read(bystander, OPERATION.exists, BELL));
      longestWaitMs = Math.max(longestWaitMs, tookMs!);
      await sleep(20);
    }
  };
  const standing = bystanders.map((bystander) => standBy(bystander).catch(() => dropped++));
  await Promise.allSettled([create(owner, `${PARENT}/new`, 1), set(owner, BELL), ...listed]);
  await sleep(1_000); // a gateway that has lost its lease may not have noticed yet
  isOver = true;
  await Promise.all(standing);
  await Promise.allSettled([owner, ...watchers, ...bystanders].map((one) => one.request(OPERATION.closeSession)));
  return { ...size, listCpuMs, dropped, longestWaitMs };
}
