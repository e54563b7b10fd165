/**
 * One candidate on this machine, in a process of its own: it uses the library as a user would, and reports to its
 * parent. Started by `candidate-process.ts` with its settings; its first order is the address of the engine.
 */

import { setTimeout as sleep } from 'node:timers/promises';
import { Election } from '../../election/election.js';
import type { Fence } from '../../election/fence.js';
import { guardianProcess } from '../../election/guardian/guardian-process.js';
import type { Leadership } from '../../election/term/leadership.js';
import { ENDPOINT_VARIABLE } from '../../local/engine/client.js';
import { hostMs } from '../../local/process/host-clock.js';
import { givenTask, SupervisorChannel } from '../../local/process/supervisor-channel.js';
import type { CandidateCommand, CandidateReport, CandidateSettings, EngineAddress } from './candidate-messages.js';
import { FencedJournal, type PreparedWrite } from './fenced-journal.js';

/** How often it asks whether it may still lead. */
const CHECK_HELD_EVERY_MS = 20;
/** So many stamped writes to one that is checked in a transaction. */
const STAMPED_PER_CHECKED = 5;
const RETRY_MS = 50;

const { election: name, tableName, ...settings } = givenTask<CandidateSettings>();
const { id, leaseMs, requestTimeoutMs } = settings;
const channel = new SupervisorChannel<CandidateReport, CandidateCommand>();
const { endpoint } = await channel.nextOrder<EngineAddress>();
process.env[ENDPOINT_VARIABLE] = endpoint;
const journal = new FencedJournal({ tableName, election: name, requestTimeoutMs });
const election = new Election({ name, tableName, ...settings, value: `process ${process.pid}` });
const stop = new AbortController();
let leadership: Leadership | undefined;
let prepared: PreparedWrite[] = [];
/** Ordered to have writes ready, when its work had not started. */
let mustPrepare = false;

const report = (message: CandidateReport) => channel.report(message);
const reportError = (error: unknown) =>
  report({ is: 'error', message: error instanceof Error ? error.message : String(error) });
/** Of the journal's own writes: what the SDK says of them is not for those that watch. */
const reportWriteError = (error: unknown) => {
  const { name, message } = error as Error;
  const how = name === 'TimeoutError' ? `got no answer within ${requestTimeoutMs} ms` : `failed: ${message}`;
  reportError(`A fenced write ${how}`);
};

async function work(current: Leadership): Promise<void> {
  leadership = current;
  if (mustPrepare) prepare(current.fence);
  let seq: number | undefined;
  for (let n = 1; !current.signal.aborted; n += 1) {
    try {
      seq ??= await journal.lastChecked();
      await write(journal.stamped(current.fence, id));
      if (n % STAMPED_PER_CHECKED === 0) {
        seq += 1;
        await write(journal.checked(current.fence, id, seq));
      }
    } catch (error) {
      // Its fate is unknown: where the journal ends has to be read again.
      seq = undefined;
      reportWriteError(error);
      await sleep(RETRY_MS);
    }
    await sleep(leaseMs / 10, undefined, { signal: current.signal }).catch(() => {});
  }
}

async function write(send: PreparedWrite): Promise<void> {
  const { accepted, ...outcome } = await send();
  report({ is: accepted ? 'accepted' : 'refused', ...outcome });
}

/** Sent until its fate is known: what is to be shown is whether it is refused, not that this machine is busy. */
async function sendLate(send: PreparedWrite): Promise<void> {
  while (!stop.signal.aborted) {
    try {
      return await write(send);
    } catch (error) {
      reportWriteError(error);
      await sleep(RETRY_MS, undefined, { signal: stop.signal }).catch(() => {});
    }
  }
}

/** Two writes that pass every check now, to be sent when that may be long ago. */
function prepare(fence: Fence): void {
  mustPrepare = false;
  prepared = [journal.stamped(fence, id), journal.checked(fence, id)];
  report({ is: 'prepared', term: fence.term });
}

/** Asked again and again, also after the end: a leadership that is over must never pass again. */
function claim(): void {
  if (leadership === undefined) return;
  const before = hostMs();
  try {
    leadership.assertHeld();
  } catch {
    return;
  }
  const after = hostMs();
  report({ is: 'claim', term: leadership.term, before, after, remainingMs: leadership.remainingMs() });
}

function execute(command: CandidateCommand): void {
  if (command === 'resign') void leadership?.resign();
  if (command === 'prepare') {
    if (leadership === undefined || leadership.signal.aborted) mustPrepare = true;
    else prepare(leadership.fence);
  }
  if (command === 'sendPrepared') {
    for (const send of prepared.splice(0)) void sendLate(send);
  }
}

let guardian: number | undefined;
function reportGuardian(): void {
  if (guardianProcess.pid === guardian) return;
  guardian = guardianProcess.pid;
  if (guardian !== undefined) report({ is: 'guarded', by: guardian });
}

let [reads, writes] = [0, 0];
election.on('request', ({ kind }) => {
  if (kind === 'read') reads += 1;
  else writes += 1;
  report({ is: 'requests', reads, writes });
});
election.on('state', ({ state }) => {
  reportGuardian();
  report({ is: 'state', state });
});
election.on('elected', ({ term }) => report({ is: 'elected', term, at: hostMs() }));
election.on('lost', ({ term, reason }) => report({ is: 'lost', term, reason, at: hostMs() }));
election.on('heartbeat', (heartbeat) => {
  reportGuardian();
  report({ is: 'heartbeat', ...heartbeat });
});
election.on('office', ({ term, holder, previous, reason, acquiredAt, vacatedAt }) =>
  report({ is: 'leadership', term, holder, previous, reason, acquiredAt, vacatedAt }),
);
election.on('error', reportError);
channel.onOrder(execute);

const claiming = setInterval(claim, CHECK_HELD_EVERY_MS);
channel.onEnd(() => stop.abort());
await election.run(work, { signal: stop.signal });
await election.close();
clearInterval(claiming);
journal.close();
// Nothing keeps this process now but the channel: that it ends by itself shows that the library leaves nothing behind.
channel.close();
