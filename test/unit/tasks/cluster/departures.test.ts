/** The latest departures, from a log that grows, wraps and is restored. */
import { expect, test } from 'vitest';
import type { Slot } from '../../../../lib/log/store.js';
import { DepartureReader } from '../../../../lib/tasks/cluster/departures.js';

const RING = 128;

const change = (what: string, id: string, more = {}) => ({
  what,
  member: { id, incarnation: id, joinedAt: 1, status: 'up', metadata: {} },
  ...more,
});

function stubLog() {
  const items = new Map<number, Slot>();
  const state = { newest: 0, writes: 0, reads: 0 };
  const read = async (slot: number) => {
    state.reads += 1;
    return items.get(slot % RING);
  };
  const append = (body: object) => {
    state.newest += 1;
    state.writes += 1;
    items.set(state.newest % RING, { slot: state.newest, by: `${state.writes}`, body });
  };
  const leave = (id: string) => append({ changes: [change('left', id, { why: 'left' })], at: 5 });
  const reader = new DepartureReader({ name: 'shop', log: { ring: RING, read } as never });
  const ids = async () => (await reader.read()).map(({ member }) => member.id);
  return { items, state, append, leave, reader, ids };
}

test('has the time and the reason, newest first, and no time from release 0.15', async () => {
  const { append, reader } = stubLog();
  expect(await reader.read()).toEqual([]);
  append({ changes: [change('left', 'ada', { why: 'expired' }), change('joined', 'cleo')] });
  append({ changes: [change('left', 'ben', { why: 'expired', crashed: true })], at: 7 });
  expect(await reader.read()).toMatchObject([
    { member: { id: 'ben' }, why: 'expired', crashed: true, at: 7 },
    { member: { id: 'ada' }, why: 'expired', crashed: false, at: undefined },
  ]);
});

test('takes two reads while the log stands still, and lists a departure once', async () => {
  const { state, leave, ids } = stubLog();
  leave('ada');
  await ids();
  state.reads = 0;
  expect([await ids(), state.reads]).toEqual([['ada'], 2]);
  leave('ben');
  expect(await ids()).toEqual(['ben', 'ada']);
});

test('keeps the latest 20 after the ring has wrapped, and drops those that a restore has undone', async () => {
  const { items, state, leave, ids } = stubLog();
  leave('first');
  await ids();
  for (let n = 1; n <= 300; n += 1) leave(`${n}`);
  expect(await ids()).toEqual(Array.from({ length: 20 }, (_, n) => `${300 - n}`));
  items.clear();
  state.newest = 0;
  leave('restored');
  expect(await ids()).toEqual(['restored']);
});
