/** A function that uses a `Once`, and `OnceAlarms`. */
import assert from 'node:assert/strict';
import { Duration, type Stack } from 'aws-cdk-lib';
import { LeaseTable, OnceAlarms } from 'tenure/cloud';
import type { Account } from '../../support/account/account.js';
import { synthesise } from '../../support/account/synthesis.js';
import { MINUTE } from '../../support/account/timeline.js';
import { expectAlarm, expectLog, settle } from './checks.js';
import type { Charge } from './programs/charge.js';
import { once, type Scenario, type SetUp } from './scenario.js';
import { singleFault } from './single-fault.js';
import { ownFunction } from './user-code.js';

function fill(stack: Stack): void {
  const table = new LeaseTable(stack, 'Leases', { stream: false, expireLocks: true, onceIndex: true });
  const fn = ownFunction(stack, 'Charge', 'charge', Duration.minutes(5));
  fn.addEnvironment('LOCKS_TABLE', table.tableName);
  table.grantLock(fn, 'charges');
  new OnceAlarms(stack, 'Alarms', { name: 'charges', table });
}

const ONCE: SetUp = { name: 'once', kind: 'once', assembly: once(() => synthesise('Once', fill)) };
const UNKNOWN = { alarm: 'outcomeUnknown', minutes: 6 };

const invoke = (account: Account, event: Charge) =>
  account.until(account.functions.find(({ resource }) => resource.path.endsWith('Charge'))!.invoke(event));

async function healthy(account: Account): Promise<undefined> {
  const expectQuiet = await settle(account);
  await invoke(account, { key: 'order-16', action: 'pay' });
  await account.pass(UNKNOWN.minutes * MINUTE);
  expectQuiet();
}

async function killed(account: Account): Promise<string> {
  const expectQuiet = await settle(account);
  await invoke(account, { key: 'order-17', action: 'hang' });
  expectQuiet(); // during five minutes of work
  const since = account.now;
  const remark = await expectAlarm(account, UNKNOWN, since);
  expectLog(account, since, [/unknown outcome/, /order-17/]);
  await account.pass(5 * MINUTE);
  assert.deepEqual(account.firing, [UNKNOWN.alarm], 'The alarm must fire until the key is settled.');
  await invoke(account, { key: 'order-17', action: 'resolve' });
  assert.ok(await account.pass(3 * MINUTE, () => account.firing.length === 0), 'The alarm did not clear.');
  return remark;
}

export const ONCE_SCENARIOS: readonly Scenario[] = [
  { setUp: ONCE, title: 'healthy', run: healthy },
  { setUp: ONCE, title: 'the work is killed, and nobody asks for its key again', expectations: [UNKNOWN], run: killed },
  singleFault(ONCE, {
    title: 'the check stops',
    fires: { outcomeUnknown: 6 },
    inject(account) {
      account.schedules[0]!.isEnabled = false;
    },
  }),
];
