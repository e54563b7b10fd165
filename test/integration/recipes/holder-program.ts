/** A child process that holds a mutex, a permit and a write lock, and reports until when its leases are valid. */
import { givenTask, SupervisorChannel } from '../../../lib/local/process/supervisor-channel.js';
import { Mutex, ReadWriteLock, Semaphore } from '../../../lib/recipes/index.js';

export interface HolderTask {
  readonly name: string;
  readonly tableName: string;
  readonly leaseMs: number;
}

const options = givenTask<HolderTask>();
/** The time until which the leases are valid, in ms on the host's monotonic clock. */
const channel = new SupervisorChannel<{ readonly until: number }, never>();
const locks = [new Mutex(options), new Semaphore({ ...options, permits: 1 }), new ReadWriteLock(options).writeLock];
const leases = await Promise.all(locks.map((lock) => lock.acquire()));
setInterval(() => {
  const now = Number(process.hrtime.bigint()) / 1e6;
  channel.report({ until: now + Math.min(...leases.map((lease) => lease.remainingMs())) });
}, 20);
