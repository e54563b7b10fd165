/** Plain saves in a `TestWorld`: who gets them, and for how long they are repeated. */
import { expect, test } from 'vitest';
import { TestWorld } from '../../../lib/testing/index.js';

function scene() {
  const world = new TestWorld();
  const [ada, ben] = [world.candidate('ada'), world.candidate('ben')];
  for (const { election } of [ada, ben]) election.on('error', () => {});
  return { world, ada, ben };
}

test('the next leader resumes, also after a lost reply, and effects need a real table', async () => {
  const { world, ada, ben } = scene();
  const { checkpoint } = await world.settle(ada.election.campaign());
  ada.loseReply();
  await world.settle(checkpoint.save(7));
  const effects = { documents: { send() {} } as never, items: [{ Put: { TableName: 'rows', Item: {} } }] };
  await expect(checkpoint.save(8, effects)).rejects.toMatchObject({ code: 'FenceUnsupported' });
  ada.kill();
  expect((await world.settle(ben.election.campaign())).checkpoint.value).toBe(7);
});

test('a job resumes from its last run', async () => {
  const { world, ada, ben } = scene();
  const seen: unknown[] = [];
  for (const { election } of [ada, ben]) {
    const once = election.runOnce(({ checkpoint }) => checkpoint.save(seen.push(checkpoint.value)), {
      periodMs: 60_000,
    });
    await world.settle(once);
    await world.pass(60_000);
  }
  expect(seen).toEqual([undefined, 1]);
});

test('a save outlasts an outage that the term survives, also while the work drains', async () => {
  const { world, ada, ben } = scene();
  const running = ada.election.run(async ({ signal, checkpoint }) => {
    while (!signal.aborted) await ada.wait(100);
    world.outage = true;
    await checkpoint.save('last');
  });
  await world.nextLeader();
  void ada.election.close();
  await world.until(() => world.outage);
  await world.pass(3_000);
  world.outage = false;
  await world.settle(running);
  expect((await world.settle(ben.election.campaign())).checkpoint.value).toBe('last');
});

test('a save fails when the lease ends in an outage', async () => {
  const { world, ada } = scene();
  const { checkpoint, fence } = await world.settle(ada.election.campaign());
  world.outage = true;
  const error = await world.settle(checkpoint.save(1), 13_000).catch((thrown) => thrown);
  expect(error).toMatchObject({ code: 'LeadershipLost', message: expect.stringContaining('unknown') });
  expect([fence.refused(error), checkpoint.value]).toEqual([false, undefined]);
});
