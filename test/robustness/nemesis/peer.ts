/**
 * A candidate process for another lock library. It claims leadership from that library's "elected" to its "lost", as a
 * user would. These libraries have no term numbers, so a term is identified by its start time, and writes are guarded
 * only by checking that the lock is held.
 */

import { setTimeout as sleep } from 'node:timers/promises';
import { deliveryhero } from '../../../bench/systems/deliveryhero.js';
import { dynamodbLockClient } from '../../../bench/systems/dynamodb-lock-client.js';
import type { Candidate, System } from '../../../bench/systems/system.js';
import { SeededRandom } from '../../../lib/base/seeded-random.js';
import { ENDPOINT_VARIABLE } from '../../../lib/local/engine/client.js';
import { givenTask, SupervisorChannel } from '../../../lib/local/process/supervisor-channel.js';
import { hostClock } from './host-clock.js';
import { Journal } from './journal.js';
import type { Order, PeerName, Report, Task } from './messages.js';
import { block, crash, Witness } from './witness.js';

const WRITE_EVERY_MS = 400;

const SYSTEMS: Readonly<Record<PeerName, System>> = {
  deliveryhero,
  'dynamodb-lock-client': dynamodbLockClient,
};

const task = givenTask<Task>();
const channel = new SupervisorChannel<readonly Report[], Order>();
const { system, packages } = task.peer!;
const { leaseMs, renewMs, requestTimeoutMs } = task.timings;
const now = hostClock(task.clock);
const random = new SeededRandom(task.seed);
const journal = new Journal(task.tableName, 2 * requestTimeoutMs);
const witness = new Witness(now, channel);

/** An integer that is higher for a later term in any process: the time in hundredths of a millisecond. */
const nameOfTerm = () => Math.round(now().max * 100);

/** The current term of each election. */
const leading = new Map<string, number>();

function stand(election: string): Candidate {
  const lost = (why: string) => {
    const term = leading.get(election);
    if (term === undefined) return;
    witness.end(election, term);
    witness.report({ is: 'lost', election, term, reason: why, at: now() });
    leading.delete(election);
  };
  const work = async (mine: number) => {
    while (leading.get(election) === mine) {
      const sentAt = now();
      const outcome = await journal.prepareUnfenced(election, mine)();
      witness.report({ is: 'wrote', election, term: mine, by: 'stamp', late: false, sentAt, outcome });
      await sleep(random.between(0.5, 1.5) * WRITE_EVERY_MS);
    }
  };
  const settings = { system, id: task.id, name: election, tableName: task.tableName, leaseMs, heartbeatMs: renewMs };
  return SYSTEMS[system](
    { ...settings, endpoint: process.env[ENDPOINT_VARIABLE]!, peers: packages },
    {
      elected() {
        const mine = nameOfTerm();
        leading.set(election, mine);
        witness.report({ is: 'elected', election, term: mine, reason: 'taken', at: now() });
        witness.begin(election, mine, () => leading.get(election) === mine);
        void work(mine);
      },
      stopping: () => lost('its work has to stop'),
      lost,
    },
  );
}

const standing = new Map(task.elections.map((election) => [election, stand(election)]));

channel.onCommand((order) => {
  if (order.do === 'resign') {
    // A candidate that does not lead would only campaign twice.
    if (leading.has(order.election)) void standing.get(order.election)?.resign();
  } else if (order.do === 'crash') {
    crash(order.how);
  } else {
    block(order.ms);
    witness.ask();
  }
});
channel.onTerminate(async () => {
  await Promise.all([...standing.values()].map((each) => each.close()));
  witness.close();
  process.exit();
});
