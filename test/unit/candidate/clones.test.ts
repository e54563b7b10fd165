/**
 * Clones: another process writes with a copy of this one's memory. These tests put the clone's writes into the table
 * directly. The simulation runs real pairs of clones.
 */
import { describe, expect } from 'vitest';
import { systemRandom } from '../../../lib/base/random.js';
import { isCreate, isHeartbeat, isRaise, isResign } from '../../support/requests.js';
import { latch, type Scene, untilAborted } from '../../support/scene.js';
import { until } from '../../support/until.js';
import { test } from '../../support/virtual-scene.js';

/** Writes the first heartbeat of a clone of the holder. */
async function cloneRenews(scene: Scene): Promise<void> {
  const item = (await scene.item())!;
  await scene.table.set(scene.name, 'beat', { N: `${Number(item.beat?.N) + 1}` });
  await scene.table.set(scene.name, 'mark', { S: 'of the clone' });
}

describe('of two clones of a leader', () => {
  test('the second to renew ends with `cloned`, stops writing, and campaigns under a new id', async ({ scene }) => {
    const proxy = await scene.proxy();
    const a = scene.candidate({ id: 'a', via: proxy });
    const stop = new AbortController();
    const running = a.election.run(untilAborted, { signal: stop.signal });
    await until('a leads', () => a.seen('heartbeat').length > 0);
    await cloneRenews(scene);
    await until('it ends', () => a.seen('lost').length === 1);
    expect(a.seen('lost')).toEqual([{ term: 1, id: 'a', reason: 'cloned' }]);
    const from = proxy.log.length;
    expect(a.election.id).toMatch(/^a~[\w-]{8}$/);
    expect(await scene.item()).toMatchObject({ holder: { S: 'a' }, mark: { S: 'of the clone' } });
    // The clone sends nothing more: its lease expires, and the candidate with the new id takes over.
    await until('it leads again', () => a.seen('elected').length === 2);
    expect(a.seen('elected')[1]).toEqual({ term: 2, id: a.election.id, previous: 'a', reason: 'expired' });
    expect(await scene.item()).toMatchObject({ holder: { S: a.election.id }, previous: { S: 'a' } });
    expect(proxy.log.slice(from).filter(isHeartbeat)).toEqual([]);
    stop.abort();
    await running;
  });

  test('the second cannot release the lease, which stays with the clone', async ({ scene }) => {
    const a = scene.candidate({ id: 'a', leaseMs: 20_000, renewMs: 6_000, requestTimeoutMs: 6_000 });
    const leadership = await a.election.campaign();
    await cloneRenews(scene);
    expect(await leadership.resign()).toEqual({ released: false });
    expect(await scene.item()).toMatchObject({ holder: { S: 'a' }, mark: { S: 'of the clone' } });
    await until('it has a new id', () => a.election.id !== 'a');
  });

  test('a new suffix replaces the old one, and the id stays within its limit', async ({ scene }) => {
    const long = 'é'.repeat(64);
    const a = scene.candidate({ id: long });
    for (const _ of [1, 2]) a.election.resumed();
    expect(a.election.id).toMatch(/^é+~[\w-]{8}$/);
    expect(Buffer.byteLength(a.election.id)).toBeLessThanOrEqual(128);
  });
});

describe('of two clones of a standby', () => {
  test('the second to raise the fence starts no work, although the record shows its owner token and id', async ({
    scene,
  }) => {
    const proxy = await scene.proxy();
    const a = scene.candidate({ id: 'a', via: proxy });
    const late = latch();
    const held = proxy.next(isRaise, { kind: 'hold', release: late.release });
    const stop = new AbortController();
    const running = a.election.run(untilAborted, { signal: stop.signal });
    // While the write is in flight, the clone raises the fence to the same term with the same owner token.
    await held.happened;
    const { attempt } = (await scene.item())!;
    await scene.table.put(scene.name, { term: { N: '1' }, attempt: attempt!, mark: { S: 'of the clone' } }, 'fence');
    late.open();
    await until('it has a new id', () => a.election.id !== 'a');
    expect([a.seen('elected'), a.seen('lost')]).toEqual([[], []]);
    expect(await scene.item()).toMatchObject({ term: { N: '1' }, holder: { S: 'a' } }); // the clone leads
    stop.abort();
    await running;
  });
});

describe('resumed()', () => {
  test('ends the leadership without a write, and campaigns under a new id', async ({ scene }) => {
    const proxy = await scene.proxy();
    const a = scene.candidate({ id: 'a', via: proxy });
    const stop = new AbortController();
    const running = a.election.run(untilAborted, { signal: stop.signal });
    await until('a leads', () => a.election.state === 'leading');
    const before = await scene.item();
    a.election.resumed();
    expect(a.seen('lost')).toEqual([{ term: 1, id: 'a', reason: 'cloned' }]);
    expect(a.election.id).not.toBe('a');
    const { beat, renewedAt, mark, ...rest } = before!;
    expect(await scene.item()).toMatchObject(rest);
    await until('it leads again', () => a.seen('elected').length === 2);
    expect(a.seen('elected')[1]?.term).toBe(2);
    stop.abort();
    await running;
  });

  test('only changes the id in any other state', async ({ scene }) => {
    const a = scene.candidate({ id: 'a' });
    a.election.resumed();
    expect(a.election.id).not.toBe('a');
    const leadership = await a.lead();
    expect(leadership.id).toBe(a.election.id);
    await leadership.resign();
    await a.election.close();
    a.election.resumed();
    expect(a.election.state).toBe('closed');
  });
});

test('every write of a holder has a new nonce', async ({ scene }) => {
  const drawn: string[] = [];
  const random = {
    unit: systemRandom.unit,
    id: () => {
      drawn.push(systemRandom.id());
      return drawn.at(-1)!;
    },
  };
  const a = scene.candidate({ effects: { random } });
  const leadership = await a.election.campaign();
  const marks = new Set<string>();
  await until('heartbeats', async () => {
    marks.add((await scene.item())!.mark!.S!);
    return marks.size >= 4;
  });
  expect([...marks].every((mark) => drawn.includes(mark))).toBe(true);
  await leadership.resign();
});

describe('resumed() during another operation', () => {
  // Regression: the candidate led under its new id while the record showed the old one.
  test('during an acquisition: the reply wins nothing', async ({ scene }) => {
    const proxy = await scene.proxy();
    const a = scene.candidate({ via: proxy });
    const late = latch();
    // The reply arrives after the hook was called.
    const held = proxy.next(isCreate, { kind: 'hold', release: late.release });
    const leading = a.lead();
    await held.happened;
    a.election.resumed();
    late.open();
    const leadership = await leading;
    expect(leadership.id).toBe(a.election.id);
    expect(leadership.term).toBe(2);
    expect((await scene.item())?.holder?.S).toBe(a.election.id);
    expect(a.seen('elected').map(({ id }) => id)).toEqual([a.election.id]);
  });

  // Regression: a release kept retrying with the nonces of the original process.
  test('during a release: nothing more is written for that term', async ({ scene }) => {
    const proxy = await scene.proxy();
    const a = scene.candidate({ via: proxy });
    const leadership = await a.lead();
    proxy.on((request) => (isResign(request) ? { kind: 'drop-request' } : undefined));
    const resigning = leadership.resign();
    await until('a release is in flight', () => proxy.log.some(isResign), { everyMs: 1 });
    a.election.resumed();
    expect(await resigning).toEqual({ released: false });
    const sent = proxy.log.filter(isResign).length;
    expect(sent).toBeLessThanOrEqual(2); // the write in flight, whose reply may have come just before
    await a.election.close();
    expect(proxy.log.filter(isResign)).toHaveLength(sent);
  });

  // Regression: `lost` came before `elected`, and `elected` had another candidate's id.
  test('in a listener at the start of a term: `lost` still follows `elected`', async ({ scene }) => {
    const a = scene.candidate();
    const off = a.election.on('state', ({ state }) => {
      if (state !== 'leading') return;
      off();
      a.election.resumed();
    });
    const leadership = await a.lead();
    expect(leadership.signal.aborted).toBe(true);
    expect(() => leadership.assertHeld()).toThrow('copy of this one');
    const reported = a.log.filter(({ name }) => name === 'elected' || name === 'lost');
    expect(reported.map(({ name }) => name)).toEqual(['elected', 'lost']);
    expect(a.seen('elected')[0]?.id).toBe('a');
  });
});
