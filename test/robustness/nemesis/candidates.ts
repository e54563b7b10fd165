/**
 * A process that campaigns in many elections through the public API, reports when it leads by the host's clock, and
 * writes the fenced journal. SIGTERM closes it, and it exits if its parent does.
 */

import { setTimeout as sleep } from 'node:timers/promises';
import type { FencedBy } from '../../../demo/election/candidate-messages.js';
import { SeededRandom } from '../../../lib/base/seeded-random.js';
import type { Leadership } from '../../../lib/candidate/term/leadership.js';
import { Election } from '../../../lib/election/election.js';
import { givenTask, SupervisorChannel } from '../../../lib/local/process/supervisor-channel.js';
import { passes } from '../../../lib/simulation/election/checker.js';
import { hostClock } from './host-clock.js';
import { Journal } from './journal.js';
import type { Order, Report, Task } from './messages.js';
import { block, crash, Witness } from './witness.js';

const WRITE_EVERY_MS = 800;
/** The share of a leader's work rounds whose writes are delayed on purpose. */
const HELD_BACK = 0.25;

const task = givenTask<Task>();
const channel = new SupervisorChannel<readonly Report[], Order>();
const { leaseMs, requestTimeoutMs } = task.timings;
const now = hostClock(task.clock);
const random = new SeededRandom(task.seed);
const journal = new Journal(task.tableName, 2 * requestTimeoutMs);
const witness = new Witness(now, channel);
/** The current term of each election. */
const leading = new Map<string, Leadership>();

async function work(election: string, leadership: Leadership): Promise<void> {
  const { term, fence } = leadership;
  leading.set(election, leadership);
  witness.begin(election, term, () => passes(leadership));
  const write = async (by: FencedBy, late: boolean, send: ReturnType<Journal['prepare']>) => {
    const sentAt = now();
    witness.report({ is: 'wrote', election, term, by, late, sentAt, outcome: await send() });
  };
  for (let n = 0; !leadership.signal.aborted; n += 1) {
    if (random.unit() < HELD_BACK) {
      for (const by of ['stamp', 'check'] as const) {
        const ready = journal.prepare(by, election, fence);
        setTimeout(() => void write(by, true, ready), random.between(0.5, 3) * leaseMs).unref();
      }
    }
    const by = n % 2 === 0 ? 'stamp' : 'check';
    await write(by, false, journal.prepare(by, election, fence));
    if (n === 0) continue; // each term starts with one write of each kind
    await sleep(random.between(0.5, 1.5) * WRITE_EVERY_MS, undefined, { signal: leadership.signal }).catch(() => {});
  }
}

const elections = task.elections.map((name) => {
  const { id, tableName, timings } = task;
  const rank = task.ranked.includes(name) ? ({ priority: task.priority, yieldTo: 'priority' } as const) : {};
  const election = new Election({ name, id, tableName, ...timings, ...rank, guardian: true, wake: {} });
  let seen: { term: number; reason: string | undefined } | undefined;
  election.on('office', ({ term, reason }) => {
    seen = { term, reason };
  });
  election.on('elected', ({ term }) => {
    const reason = seen?.term === term ? seen.reason : undefined;
    witness.report({ is: 'elected', election: name, term, reason, at: now() });
  });
  election.on('lost', ({ term, reason }) => {
    witness.end(name, term);
    witness.report({ is: 'lost', election: name, term, reason, at: now() });
  });
  election.on('error', ({ code, message }) => witness.report({ is: 'error', code, message }));
  return election;
});

function obey(order: Order): void {
  if (order.do === 'resign') {
    const { election } = order;
    const leadership = leading.get(election);
    if (leadership !== undefined && passes(leadership)) {
      void leadership.resign().then(() => witness.end(election, leadership.term)); // resignation is final
    }
    return;
  }
  if (order.do === 'crash') crash(order.how);
  block(order.ms);
  witness.ask(); // in the same event-loop turn, before any timer can end the term
}

channel.onCommand(obey);
channel.onTerminate(async () => {
  await Promise.all(elections.map((election) => election.close()));
  witness.close();
  journal.close();
  channel.close();
});
for (const election of elections) void election.run((leadership) => work(election.name, leadership));
