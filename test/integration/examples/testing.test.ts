/** Runs the tests of the testing guide as printed, and checks the faults of `tenure/testing`. */
import { execFile } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { TestWorld } from 'tenure/testing';
import { describe, expect, test } from 'vitest';
import { sendInvoices } from '../../../examples/testing/invoices.js';
import '../../../examples/testing/handler.js';
import '../../../examples/testing/job.js';
import '../../../examples/testing/lanes.js';
import '../../../examples/testing/lead.js';
import '../../../examples/testing/locks.js';
import '../../../examples/testing/vitest.js';

test('with node:test', async () => {
  const file = fileURLToPath(new URL('../../../examples/testing/node-test.ts', import.meta.url));
  const env = Object.fromEntries(Object.entries(process.env).filter(([name]) => name !== 'NODE_TEST_CONTEXT'));
  const { stdout } = await promisify(execFile)(process.execPath, ['--import', 'tsx', '--test', file], { env });
  expect(stdout).toMatch(/^# pass 1$|^ℹ pass 1$/m);
});

test("the guide's job hands over within a heartbeat, although it sleeps for a minute", async () => {
  const world = new TestWorld();
  const errors: unknown[] = [];
  for (const { election, wait } of [world.candidate('ada'), world.candidate('ben')]) {
    election.on('error', (error) => errors.push(error));
    void sendInvoices(election, () => {}, wait);
  }
  void (await world.nextLeader()).election.close();
  const closedAt = world.nowMs;
  await world.nextLeader();
  expect(world.nowMs - closedAt).toBeLessThan(4_000);
  expect(errors).toEqual([]);
});

/** Two candidates that lead until they are deposed, and the first leader. */
async function scene() {
  const world = new TestWorld();
  const candidates = ['ada', 'ben'].map((id) => world.candidate(id, { leaseMs: 10_000 }));
  const lost: string[] = [];
  for (const { election } of candidates) {
    election.on('lost', ({ id, reason }) => lost.push(`${id}: ${reason}`));
    void election.run(
      ({ signal }) => new Promise<void>((resolve) => signal.addEventListener('abort', () => resolve())),
    );
  }
  return { world, lost, leader: await world.nextLeader() };
}

describe('the faults and waits of a TestWorld', () => {
  test('a kill costs one lease', async () => {
    const { world, leader } = await scene();
    const killedAt = world.nowMs;
    leader.kill();
    const next = await world.nextLeader();
    expect(next).not.toBe(leader);
    expect(world.nowMs - killedAt).toBeGreaterThan(7_000);
    expect(world.nowMs - killedAt).toBeLessThan(12_000);
  });

  test('a partitioned leader steps down before the next one leads, and campaigns again', async () => {
    const { world, leader, lost } = await scene();
    leader.cutOff();
    const next = await world.nextLeader();
    expect(next).not.toBe(leader);
    expect(lost).toEqual([`${leader.id}: expired`]);
    leader.reconnect();
    await world.until(() => leader.election.state === 'standby');
    next.kill();
    expect(await world.nextLeader()).toBe(leader);
  });

  test('no leader is elected during a table outage, and one is afterwards', async () => {
    const { world, lost } = await scene();
    world.outage = true;
    await world.pass(60_000);
    expect(lost).toHaveLength(1);
    world.outage = false;
    await world.nextLeader();
  });

  test('until() rejects when its condition never holds', async () => {
    const world = new TestWorld();
    await expect(world.until(() => false, 1_000)).rejects.toThrow('Timed out after 1000 virtual ms');
  });
});
