/** On the emulator, whose functions are local processes: a lock's holder is killed, and another is paused. */
import { GetItemCommand } from '@aws-sdk/client-dynamodb';
import { parseRecord } from '../../../../lib/lease/attributes.js';
import type { LeaseRecord } from '../../../../lib/lease/record.js';
import { mutexKeys } from '../../../../lib/recipes/lock-keys.js';
import { childrenOf } from '../../../support/guardians.js';
import { sleep, until } from '../../../support/until.js';
import type { Environment } from '../environment.js';
import type { DeployedApp } from './deployed-app.js';
import { deployOrderLocks, readOrder, updateOrders } from './order-locks.js';

/** For the requests that a process sent before it was stopped. */
const SETTLE_MS = 500;
/** From a holder's acquisition until it has usually read the order. */
const MID_WORK_MS = 50;
/** Longer than a waiter's poll interval. */
const IDLE_MS = 1_000;

/** A process that was stopped while it held an order's lock. */
interface Stopped {
  readonly pid: number;
  readonly orderId: string;
  readonly lock: LeaseRecord;
  /** The number of lines that the order had then. */
  readonly lines: number;
}

export async function orderLocks(world: Environment): Promise<void> {
  const app = await deployOrderLocks(world);
  await updateOrders(world, app, 'undisturbed');
  await updateOrders(world, app, 'killed', (orderIds) => killHolder(world, app, orderIds));
  await updateOrders(world, app, 'paused', (orderIds) => pauseHolder(world, app, orderIds));
  await app.destroy();
}

async function killHolder(world: Environment, app: DeployedApp, orderIds: readonly string[]): Promise<void> {
  const holder = await stopHolder(world, app, orderIds);
  const { pid, orderId, lock } = holder;
  process.kill(pid, 'SIGKILL');
  const { holder: id, term } = (await readLock(world, app, orderId))!;
  world.report.equal(`killed: process ${pid} holds the lock after its kill -9`, [id, term], [lock.holder, lock.term]);
  await awaitTakeover(world, app, 'killed', holder);
}

/** The holder resumes once the others are done with the order, so that no later write could hide a stale one. */
async function pauseHolder(world: Environment, app: DeployedApp, orderIds: readonly string[]): Promise<void> {
  const holder = await stopHolder(world, app, orderIds);
  try {
    await awaitTakeover(world, app, 'paused', holder);
    const isIdle = async () => {
      const before = await readLock(world, app, holder.orderId);
      await sleep(IDLE_MS);
      const after = await readLock(world, app, holder.orderId);
      return before?.holder === undefined && after?.term === before?.term;
    };
    await until('the others to finish', isIdle);
  } finally {
    process.kill(holder.pid, 'SIGCONT');
  }
}

async function awaitTakeover(world: Environment, app: DeployedApp, round: string, holder: Stopped): Promise<void> {
  const { orderId, lock, lines } = holder;
  const next = await until('the next line', async () => (await readOrder(world, app, orderId)).lines[lines]);
  const gapMs = next.addedAt - lock.renewedAt;
  world.report.time(`${round}: from the holder's last heartbeat to the next line`, gapMs);
  world.report.check(`${round}: nobody wrote to the order until that lease had expired`, gapMs >= lock.leaseMs, gapMs);
}

/** Sends SIGSTOP to a holder that has not written under its lock yet. A holder that has moved on meanwhile is resumed. */
function stopHolder(world: Environment, app: DeployedApp, orderIds: readonly string[]): Promise<Stopped> {
  let turn = 0;
  return until('a holder to stop', async () => {
    const orderId = orderIds[turn++ % orderIds.length]!;
    // A holder that has just started is slow. A later one has usually read the order by now, and is in mid-work.
    if ((await readOrder(world, app, orderId)).lines.length === 0) return undefined;
    const functions = childrenOf(world.cloud.emulator.pid);
    // The work is short, so no request or scan comes between this read and the signal.
    const seen = await readLock(world, app, orderId);
    const pid = pidOf(seen);
    if (seen === undefined || !functions.includes(pid)) return undefined;
    await sleep(Math.max(0, seen.acquiredAt + MID_WORK_MS - Date.now()));
    process.kill(pid, 'SIGSTOP');
    await sleep(SETTLE_MS);
    const lock = await readLock(world, app, orderId);
    const { lines } = await readOrder(world, app, orderId);
    // The process may hold the lock in a later term by now, which serves as well.
    if (lock !== undefined && pidOf(lock) === pid && lines.every(({ addedAt }) => addedAt < lock.acquiredAt))
      return { pid, orderId, lock, lines: lines.length };
    process.kill(pid, 'SIGCONT');
    return undefined;
  });
}

/** The default id ends with the process id and a random part. */
const pidOf = (lock: LeaseRecord | undefined): number => Number(lock?.holder?.split('-').at(-2));

async function readLock({ cloud }: Environment, app: DeployedApp, key: string): Promise<LeaseRecord | undefined> {
  const { place } = mutexKeys({ name: 'orders', key });
  const TableName = app.stack.functions[0]!.environment.LOCKS_TABLE;
  const Key = { pk: { S: place.pk }, sk: { S: place.sk } };
  const { Item } = await cloud.dynamodb.send(new GetItemCommand({ TableName, Key, ConsistentRead: true }));
  return Item && parseRecord(place, Item);
}
