/** A rolling update and a rollback of a lock's callers. `mixed-builds.test.ts` says how the last release is built. */
import { describe, expect, onTestFinished, test } from 'vitest';
import { engineEnv } from '../../lib/local/engine/engine.js';
import { Subprocess } from '../../lib/local/process/subprocess.js';
import { type Build, programArgs, workingTree } from '../compat/builds.js';
import type { LockerCommand, LockerReply } from '../compat/programs/locker.js';
import { buildLastRelease } from '../compat/release-table.js';
import { freshTable, type TestTable } from '../support/table.js';
import { until } from '../support/until.js';

const LEASE_MS = 8_000;
const INCREMENTS = 20;

interface Locker {
  ask(command: LockerCommand): Promise<LockerReply>;
  kill(signal: NodeJS.Signals): void;
}

async function startLocker(build: Build, { tableName, endpoint }: TestTable, keyed: object): Promise<Locker> {
  const replies: LockerReply[] = [];
  const args = programArgs('locker.ts', build, { name: 'orders', tableName, leaseMs: LEASE_MS, ...keyed });
  const child = new Subprocess<LockerReply, LockerCommand>(process.execPath, args, {
    env: { ...process.env, ...engineEnv(endpoint) },
    output: 'show errors',
    onMessage: (reply) => replies.push(reply),
  });
  onTestFinished(() => void child.kill('SIGKILL'));
  await until('it has started', () => replies.shift());
  return {
    ask(command) {
      child.send(command);
      return until(`the reply to ${JSON.stringify(command)}`, () => replies.shift());
    },
    kill: (signal) => void child.kill(signal),
  };
}

describe.each([
  ['a lock', {}],
  ['a keyed lock', { key: 'order 17' }],
])('the last release and the current build share %s', (_, keyed) => {
  test.each([
    ['released', 'current'],
    ['current', 'released'],
  ] as const)('the %s build and then the %s build: contention, pause, kill', async (first, second) => {
    const builds = { released: await buildLastRelease(), current: workingTree() };
    const table = await freshTable();
    const [ada, ben] = [
      await startLocker(builds[first], table, keyed),
      await startLocker(builds[second], table, keyed),
    ];
    const tokens = [await ada.ask('acquire')];
    await ada.ask('release');

    const counts = await Promise.all([ada, ben].map((one) => one.ask({ increments: INCREMENTS })));
    const expected = Array.from({ length: 2 * INCREMENTS }, (_, n) => n + 1);
    expect((counts.flat() as number[]).toSorted((a, b) => a - b)).toEqual(expected);

    tokens.push(await ada.ask('acquire'));
    expect(await ada.ask('write')).toBe('accepted');
    ada.kill('SIGSTOP');
    tokens.push(await ben.ask('acquire'));
    ada.kill('SIGCONT');
    expect([await ada.ask('write'), await ben.ask('write')]).toEqual(['refused', 'accepted']);

    ben.kill('SIGKILL');
    tokens.push(await ada.ask('acquire'));
    expect(await ada.ask('write')).toBe('accepted');
    expect(tokens).toEqual([...new Set(tokens as number[])].toSorted((a, b) => a - b));
  });
});
