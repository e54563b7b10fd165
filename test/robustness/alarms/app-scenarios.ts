/** The app with its function, its container and a client of its lease API, as a person watches them on the dashboard. */
import assert from 'node:assert/strict';
import { readConfig } from '../../../bin/config.js';
import { TenureStack } from '../../../bin/stack.js';
import type { Account } from '../../support/account/account.js';
import { Dashboard } from '../../support/account/cloudwatch/dashboard.js';
import { synthesiseApp } from '../../support/account/synthesis.js';
import { DAY, MINUTE } from '../../support/account/timeline.js';
import { expectAlarm } from './checks.js';
import { HttpCandidate } from './http-candidate.js';
import { once, type Scenario, type SetUp } from './scenario.js';

/** The short timeout makes the function relay every two minutes. */
const SETTINGS = { ecs: true, leaseApi: true, candidates: 1, timeoutSeconds: 240 };
/** A lease, and a few seconds. */
const MAX_FAILOVER_MS = 15_000;

const APP: SetUp = {
  name: 'app',
  kind: 'election',
  assembly: once(() => synthesiseApp((app) => new TenureStack(app, 'Tenure', readConfig(SETTINGS)))),
};

const ALL_GONE = { alarm: 'noLeader', minutes: 4 };

/** Checks what the dashboard shows two minutes after `fail`, and nearly a day later if nothing else is logged. */
async function expectFailover(account: Account, fail: () => void, from: string, to: string): Promise<string> {
  const dashboard = new Dashboard(account);
  const failedAt = account.now;
  fail();
  await account.pass(2 * MINUTE);
  const row = dashboard.firstRow();
  const { Leader: leader, Since: since, 'Last failover (ms)': failover } = row;
  assert.deepEqual([leader?.holder, since?.holder, failover?.previous, failover?.holder], [to, to, from, to]);
  const sinceMs = Date.parse(since!.since as string) - failedAt;
  assert.ok(sinceMs > 0 && sinceMs < MAX_FAILOVER_MS, `${to} is shown to lead from ${sinceMs} ms after the failure.`);
  assert.ok(Number(failover!.failoverMs) < MAX_FAILOVER_MS, `The failover took ${failover!.failoverMs} ms.`);
  assert.equal(dashboard.newestPoint('Leaderless and failover time'), failover!.failoverMs);
  assert.equal(dashboard.newestPoint('Term (rises'), leader!.term);
  assert.equal(dashboard.newestPoint('Has a leader'), 1);
  assert.deepEqual(dashboard.firstRow(failedAt + DAY - 5 * MINUTE), row);
  return `${to} after ${failover!.failoverMs} ms`;
}

async function takeTurns(account: Account): Promise<string> {
  const dashboard = new Dashboard(account);
  const fn = account.functions.find(({ resource }) => resource.path.includes('Heartbeater'))!;
  const ecs = account.services[0]!;
  const client = new HttpCandidate(account, 'demo', 'demo-http');

  ecs.capacity = 0;
  await account.pass(2 * MINUTE);
  const first = dashboard.firstRow();
  ecs.capacity = 1;
  await account.pass(3 * MINUTE);
  const relayed = dashboard.firstRow();
  assert.equal(relayed.Leader?.holder, 'demo-a');
  assert.ok(Number(relayed.Leader.term) > Number(first.Leader?.term), 'The function has not relayed.');
  assert.equal(relayed.Since?.since, first.Since?.since, 'A relay has reset the start of the leader.');
  assert.deepEqual(account.firing, []);

  const killFunction = () => {
    Object.assign(fn.resource.properties, { ReservedConcurrentExecutions: 0 });
    for (const environment of fn.running) environment.send({ is: 'signal', signal: 'SIGKILL' });
  };
  const killContainer = () => {
    ecs.capacity = 0;
    ecs.tasks[0]!.kill();
  };
  const remarks = [await expectFailover(account, killFunction, 'demo-a', 'demo-ecs')];
  const running = client.run();
  remarks.push(await expectFailover(account, killContainer, 'demo-ecs', client.id));
  await account.pass(4 * MINUTE);
  const noLeader = account.alarms.find(({ name }) => name === 'noLeader')!;
  assert.deepEqual([noLeader.state, noLeader.firingAt], ['OK', []]);

  // Nothing expires this lease, so the record still has a holder.
  const killedAt = account.now;
  client.kill();
  await account.until(running);
  await account.pass(killedAt + 2 * MINUTE - account.now);
  assert.equal(dashboard.firstRow().Leader?.message, 'No Leader');
  remarks.push(await expectAlarm(account, ALL_GONE, killedAt));
  assert.equal(dashboard.newestPoint('Has a leader'), 0);

  ecs.capacity = 1;
  await account.pass(2 * MINUTE);
  const { Leader: leader, 'Last failover (ms)': failover } = dashboard.firstRow();
  assert.deepEqual([leader?.holder, failover?.previous, noLeader.state], ['demo-ecs', client.id, 'OK']);
  assert.deepEqual(account.api.denied, []);
  return remarks.join(', ');
}

export const APP_SCENARIOS: readonly Scenario[] = [
  { setUp: APP, title: 'a function, a container and an HTTP client fail', expectations: [ALL_GONE], run: takeTurns },
];
