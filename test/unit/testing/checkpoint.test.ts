/** Saves in a `TestWorld`: who gets them, what is recorded, and for how long they are repeated. */
import { NumberValue } from '@aws-sdk/lib-dynamodb';
import { expect, test } from 'vitest';
import { consume } from '../../../examples/checkpoint.js';
import { TestWorld } from '../../../lib/testing/index.js';

function scene() {
  const world = new TestWorld();
  const [ada, ben] = [world.candidate('ada'), world.candidate('ben')];
  for (const { election } of [ada, ben]) election.on('error', () => {});
  return { world, ada, ben };
}

test('the next leader resumes, also after a lost reply', async () => {
  const { world, ada, ben } = scene();
  const { checkpoint } = await world.settle(ada.election.campaign());
  ada.loseReply();
  await world.settle(checkpoint.save(7));
  ada.kill();
  expect((await world.settle(ben.election.campaign())).checkpoint.value).toBe(7);
});

const documents = { send: () => Promise.reject(new Error('It must not be sent.')) } as never;
const put = (Item: object, more = {}) => ({ documents, items: [{ Put: { TableName: 'rows', Item, ...more } }] });

test('the items of a save are recorded if it commits, and only once', async () => {
  const { world, ada, ben } = scene();
  const first = await world.settle(ada.election.campaign());
  ada.loseReply();
  await world.settle(first.checkpoint.save(1, put({ id: 1 })));
  await world.settle(ben.election.revoke({ term: 1, holder: 'ada', dead: true }));
  const second = await world.settle(ben.election.campaign());
  await expect(world.settle(first.checkpoint.save(2, put({ id: 2 })))).rejects.toThrow('was refused');
  await world.settle(second.resetCheckpoint(put({ id: 3 })));
  expect(world.savedItems.map(({ Put }) => Put?.Item?.id)).toEqual([1, 3]);
});

test('the recorded items keep their classes, and not the later changes of the caller', async () => {
  class Invoice {
    lines = [1];
  }
  const itemOf = () => ({
    invoice: new Invoice(),
    total: NumberValue.from('12345678901234567890'),
    tags: new Set(['a']),
    byName: new Map([['a', {}]]),
    bytes: Buffer.from('x'),
    at: new Date(0),
  });
  const { world, ada } = scene();
  const { checkpoint } = await world.settle(ada.election.campaign());
  const item = itemOf();
  const saved = checkpoint.save(1, put(item));
  item.invoice.lines.push(2);
  item.tags.add('b');
  item.bytes.fill(0);
  Object.assign(item.byName.get('a')!, { late: true });
  await world.settle(saved);
  expect(world.savedItems).toStrictEqual(put(itemOf()).items);
});

test.each([
  put({ id: 1 }, { ConditionExpression: 'attribute_exists(id)' }).items[0]!,
  { ConditionCheck: { TableName: 'rows', Key: { id: 1 }, ConditionExpression: 'attribute_exists(id)' } },
])('an item with a condition is refused', async (item) => {
  const { world, ada } = scene();
  const { checkpoint } = await world.settle(ada.election.campaign());
  await expect(checkpoint.save(1, { documents, items: [item] })).rejects.toMatchObject({ code: 'FenceUnsupported' });
  expect([world.savedItems, checkpoint.value]).toEqual([[], undefined]);
});

test('save(undefined) is refused, but an undefined field is saved, and a reset erases', async () => {
  const { world, ada } = scene();
  const leadership = await world.settle(ada.election.campaign());
  const { checkpoint } = leadership;
  await world.settle(checkpoint.save({ day: 2, nextToken: undefined }));
  await expect(world.settle(checkpoint.save(undefined as never))).rejects.toMatchObject({
    code: 'BadOption',
    message: expect.stringContaining('resetCheckpoint()'),
  });
  expect(checkpoint.value).toEqual({ day: 2 });
  await world.settle(leadership.resetCheckpoint());
  expect(checkpoint.value).toBeUndefined();
});

test('saves that are queued behind a refused one report the loss too', async () => {
  const { world, ada, ben } = scene();
  const { checkpoint } = await world.settle(ada.election.campaign());
  await world.settle(ben.election.revoke({ term: 1, holder: 'ada', dead: true }));
  await world.settle(ben.election.campaign());
  const codes = [1, 2].map((cursor) => checkpoint.save(cursor).catch(({ code }) => code));
  expect(await world.settle(Promise.all(codes))).toEqual(['LeadershipLost', 'LeadershipLost']);
});

test("the guide's consumer keeps its cursor after an empty batch", async () => {
  const { world, ada, ben } = scene();
  const delivered: number[] = [];
  for (const { election, wait } of [ada, ben]) {
    const after = (cursor: number) => wait(1_000, cursor < 20 ? [{ id: cursor + 1 }, { id: cursor + 2 }] : []);
    void election.run((leadership) =>
      consume(leadership, { after, deliver: async ({ id }) => void delivered.push(id) }),
    );
  }
  const first = await world.nextLeader();
  await world.pass(20_000);
  first.kill();
  await world.nextLeader();
  await world.pass(20_000);
  expect(delivered).toEqual(Array.from({ length: 20 }, (_, n) => n + 1));
  await expect(consume({ checkpoint: { value: 80 } } as never, {} as never)).rejects.toThrow('no cursor');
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
