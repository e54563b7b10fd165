/** Elections of ECS tasks that do not call `meter()`. */
import assert from 'node:assert/strict';
import { Duration, type Stack } from 'aws-cdk-lib';
import { Rule, Schedule } from 'aws-cdk-lib/aws-events';
import { LambdaFunction } from 'aws-cdk-lib/aws-events-targets';
import { Queue } from 'aws-cdk-lib/aws-sqs';
import { LeaseTable, ServerlessElection, SharedParts } from 'tenure/cloud';
import type { Account } from '../../support/account/account.js';
import { Dashboard } from '../../support/account/cloudwatch/dashboard.js';
import { synthesise } from '../../support/account/synthesis.js';
import { DAY, MINUTE } from '../../support/account/timeline.js';
import { expectAlarm, runsSince, settle } from './checks.js';
import { once, type Scenario, type SetUp } from './scenario.js';
import { singleFault } from './single-fault.js';
import { ownFunction, serviceOf } from './user-code.js';

/** Has the alarms that need a standby counter, or a dead-letter queue of the user's own. */
function fill(stack: Stack): void {
  const table = new LeaseTable(stack, 'Leases');
  SharedParts.of(table);
  const props = {
    table,
    candidates: 0,
    monitoring: { fromTable: true },
    succession: 'seniority' as const,
    deadLetterQueue: new Queue(stack, 'OwnDeadLetters'),
  };
  new ServerlessElection(stack, 'Billing', { election: 'billing', ...props }).connect(serviceOf(stack, 'server', 2));
}

const SERVERS: SetUp = { name: 'servers', kind: 'election', assembly: once(() => synthesise('Servers', fill)) };

function withLease(leaseMs: number): SetUp {
  const fillPlain = (stack: Stack) => {
    const election = new ServerlessElection(stack, 'Billing', { election: 'billing', candidates: 0, leaseMs });
    election.connect(serviceOf(stack, 'server', 2));
  };
  return { name: 'servers', kind: 'election', assembly: once(() => synthesise(`Lease${leaseMs}`, fillPlain)) };
}

function fillMixed(stack: Stack): void {
  const election = new ServerlessElection(stack, 'Billing', { election: 'billing', candidates: 0 });
  const fn = ownFunction(stack, 'Own', 'leader-only', Duration.minutes(1));
  new Rule(stack, 'Minute', { schedule: Schedule.rate(Duration.minutes(1)), targets: [new LambdaFunction(fn)] });
  for (const candidate of [fn, serviceOf(stack, 'failing-server', 1)]) election.connect(candidate);
}

const MIXED: SetUp = { name: 'mixed', kind: 'election', assembly: once(() => synthesise('Mixed', fillMixed)) };

const NEVER_STARTS = { alarm: 'noLeader', minutes: 11 };
const FLAPS = { alarm: 'flapping', minutes: 6 };

async function neverStarts(account: Account): Promise<string> {
  account.services[0]!.capacity = 0;
  return expectAlarm(account, NEVER_STARTS, account.now);
}

async function flapsBesideFunction(account: Account): Promise<string> {
  account.services[0]!.capacity = 0;
  const expectQuiet = await settle(account);
  await account.pass(6 * MINUTE);
  assert.ok(runsSince(account, 0).length > 6, 'The function has run too rarely to show that it raises no alarm.');
  expectQuiet();
  account.services[0]!.capacity = 1;
  return expectAlarm(account, FLAPS, account.now);
}

/** Crash release ends a term only if the lease outlasts the time that ECS takes to report the stop. */
function crashRelease(leaseMs: number, reason: string, withinMs: number): Scenario {
  async function run(account: Account): Promise<string> {
    const dashboard = new Dashboard(account);
    const servers = account.services[0]!;
    servers.capacity = 1;
    await account.pass(20_000);
    servers.capacity = 2;
    await account.pass(MINUTE);
    const killedAt = account.now;
    servers.tasks[0]!.kill();
    await account.pass(2 * MINUTE);
    const { Leader: leader, Since: since } = dashboard.firstRow(killedAt + DAY - 5 * MINUTE);
    assert.equal(leader?.term, 2);
    const takenMs = Date.parse(since!.since as string) - killedAt;
    assert.ok(takenMs < withinMs, `The failover took ${takenMs} ms.`);
    const elected = account.logs.events.findLast(({ text }) => text.includes('"Leader Elected"'))!;
    assert.equal(JSON.parse(elected.text).reason, reason);
    return `${reason}, ${takenMs} ms`;
  }
  return { setUp: withLease(leaseMs), title: `the leader's task stops, with a lease of ${leaseMs} ms`, run };
}

/** The tasks start late, as they do if the stack creates their VPC. */
async function healthy(account: Account): Promise<undefined> {
  account.services[0]!.capacity = 0;
  account.timeline.after(7 * MINUTE, () => Object.assign(account.services[0]!, { capacity: 2 }));
  const expectQuiet = await settle(account);
  await account.pass(6 * MINUTE);
  expectQuiet();
}

/** The other task is the leader afterwards, whichever it was before. */
function stopOne({ services: [servers] }: Account): void {
  servers!.capacity = 1;
  servers!.tasks[0]!.kill();
}

export const SERVER_SCENARIOS: readonly Scenario[] = [
  { setUp: SERVERS, title: 'healthy', run: healthy },
  { setUp: SERVERS, title: 'no server starts in a new stack', expectations: [NEVER_STARTS], run: neverStarts },
  { setUp: MIXED, title: "the server's work keeps failing", expectations: [FLAPS], run: flapsBesideFunction },
  crashRelease(10_000, 'expired', 15_000),
  crashRelease(60_000, 'revoked', 45_000),
  singleFault(SERVERS, { title: 'one of two servers stops', fires: { noStandby: 8 }, inject: stopOne }),
  singleFault(SERVERS, {
    title: 'the shared watchdog gets a malformed timer',
    fires: { sharedDeadLetters: 2 },
    logged: [/expected an expiry timer/],
    inject: ({ queues }) => queues.find(({ resource }) => resource.path.includes('Watchdog'))!.send('nonsense'),
  }),
];
