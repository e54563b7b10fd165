/** The loss of each item of a cell's snapshots in turn, with no gateway running and a log that reaches none of them. */
import { createHash } from 'node:crypto';
import { expect, test } from 'vitest';
import { recover } from '../../../../lib/cells/cell/recovery/recovery.js';
import { seedCell } from '../../../../lib/cells/cell/recovery/seed.js';
import { saveState } from '../../../../lib/cells/cell/snapshot/writer.js';
import { deleteItem, getItem, keyIn, putItem } from '../../../../lib/cells/cell/storage/place.js';
import { UNPACED } from '../../../../lib/cells/cell/writing/pace.js';
import { etcd } from '../../../../lib/cells/etcd/machine/machine.js';
import { StoredState } from '../../../support/stored-state.js';

const RING = 4;
const KEYS = 20;
const OVERWRITTEN = { readOn: async () => ({ slots: [], lapped: true }) };

class Life extends StoredState<never, unknown> {
  /** The state after each slot at which a snapshot was begun. */
  readonly #texts = new Map<number, string>();

  constructor(version = etcd.version) {
    super(etcd, RING, version);
    this.change(KEYS);
  }

  /** Replaces some keys, in a whole lap, so that a sweep deletes all that it may. */
  change(keys = 1, first = 0): void {
    const seed = (key: number) => `${this.replicated.slot} ${key}`;
    const noise = (key: number) => createHash('shake256', { outputLength: 500 }).update(seed(key)).digest('base64');
    this.write(...Array.from({ length: keys }, (_, n) => ({ do: 'put', key: `k${first + n}`, value: noise(n) })));
    this.write({ do: 'compact', revision: this.replicated.state.revision });
    for (let n = 2; n < RING; n += 1) this.write();
    this.note();
  }

  note(): void {
    this.#texts.set(this.replicated.slot, this.text);
  }

  /** Takes the next snapshot, and expects that no single loss goes back beyond the one before. */
  async next(keys = 1) {
    const before = await this.snapshots.pointer();
    this.change(keys);
    const pointer = await this.snapshot();
    expect(await this.oldestAfterOneLoss()).toBe((before ?? pointer).slot);
    return pointer;
  }

  /** The slot of the oldest state that a recovery ends with. */
  async oldestAfterOneLoss(): Promise<number> {
    const { machine, snapshots, clock, place } = this;
    const slots: number[] = [];
    for (const item of [...this.table.items.values()]) {
      await deleteItem(place, { pk: item.pk!, sk: item.sk! });
      const { replicated } = await recover({ title: 'the cell', machine, snapshots, clock, log: OVERWRITTEN as never });
      expect(JSON.stringify([...replicated.save()]), `without ${item.pk!.S} ${item.sk!.S}`).toBe(
        this.#texts.get(replicated.slot),
      );
      slots.push(replicated.slot);
      await putItem(place, item);
    }
    return Math.min(...slots);
  }
}

async function withTwoChains(): Promise<Life> {
  const cell = new Life();
  for (let n = 0; n < 3; n += 1) {
    cell.change();
    await cell.snapshot();
  }
  return cell;
}

test('from the first snapshot on, through deltas, full snapshots and changes of the writer', async () => {
  const cell = new Life();
  const formats: string[] = [];
  for (const [n, keys] of [1, 1, 2, 1, KEYS, 1, 3, 1, 1].entries()) {
    if (n % 3 === 0) cell.restart();
    formats.push((await cell.next(keys)).sources ? 'delta' : 'full');
  }
  expect(formats.join(' ')).toBe('full delta delta delta full full delta delta delta');
});

/** A cell for which changing three keys between two snapshots is too much to store twice. */
async function withSmallAllowance(): Promise<Life> {
  const cell = await withTwoChains();
  Object.assign(cell.snapshots, { mostCopiedBytes: 1_500 });
  return cell;
}

/** Changes other keys each time, so that no chain has them yet. Resolves with the pointer. */
function afterManyChanges(cell: Life, round: number) {
  cell.change(3, 3 * round);
  return cell.snapshot();
}

test('while many rows change, each is stored once, and a loss goes back to the fallback until a quiet snapshot', async () => {
  const cell = await withSmallAllowance();
  const { fallback } = await afterManyChanges(cell, 0);
  for (const round of [1, 2]) {
    if (round === 2) cell.restart();
    const pointer = await afterManyChanges(cell, round);
    expect(pointer.storedBytes).toBeLessThan(4 * 600);
    expect(pointer.fallback).toEqual(fallback);
    expect(await cell.oldestAfterOneLoss()).toBe(fallback!.slot);
  }
  await cell.next();
});

test('while many rows keep changing, the fallback catches up once the log has paid for that', async () => {
  const cell = await withSmallAllowance();
  await afterManyChanges(cell, 0);
  const { id, fallback } = await afterManyChanges(cell, 1);
  expect(fallback!.slot).toBe(cell.replicated.slot - 2 * RING);
  for (let n = 0; n < 200; n += 1) cell.write();
  expect((await afterManyChanges(cell, 2)).fallback!.id).toBe(id);
});

test('in a cell that writes only full snapshots, of which only the first is stored twice', async () => {
  const cell = new Life(etcd.deltasSince! - 1);
  const slots: number[] = [];
  for (let n = 0; n < 3; n += 1) slots.unshift((await cell.next()).slot);
  expect((await cell.snapshots.attempts()).map(({ slot }) => slot)).toEqual([...slots, slots[2]]);
});

test('after a repair', async () => {
  const cell = await withTwoChains();
  for (const { id } of await cell.snapshots.attempts()) await cell.snapshots.remove({ id }, UNPACED);
  cell.change();
  await saveState(cell, cell.replicated, UNPACED, true);
  expect(await cell.oldestAfterOneLoss()).toBe(cell.replicated.slot);
  for (let n = 0; n < 2; n += 1) expect((await cell.next()).sources).toHaveLength(1);
});

test('after an import', async () => {
  const cell = new Life();
  const continues = { incarnation: 'earlier', slot: 1, ring: 16 };
  const { serve } = cell;
  cell.serve = (command) => (command.constructor.name === 'DescribeTableCommand' ? { Table: {} } : serve(command));
  await seedCell(cell.place, etcd.name, cell.replicated, { clock: cell.clock, continues });
  cell.note();
  expect(await cell.oldestAfterOneLoss()).toBe(1);
});

test.for([
  ['a delta', 1],
  ['a delta that keeps the fallback', 3],
  ['a full snapshot', KEYS],
] as const)('after a crash at any write of %s or of its sweep', async ([, keys]) => {
  for (let allowed = 0, hasCrashed = true; hasCrashed; allowed += 1) {
    const cell = await withSmallAllowance();
    if (keys === 3) await afterManyChanges(cell, 1);
    const { fallback } = (await cell.snapshots.pointer())!;
    const { serve } = cell;
    let writes = 0;
    cell.serve = (command) => {
      if (!/Get|Query/.test(command.constructor.name) && ++writes > allowed) throw new Error('It has crashed.');
      return serve(command);
    };
    cell.change(keys);
    await cell.snapshot().catch((error) => expect(writes, error.message).toBeGreaterThan(allowed));
    hasCrashed = writes > allowed;
    cell.serve = serve;
    cell.restart();
    expect(await cell.oldestAfterOneLoss()).toBeGreaterThanOrEqual(fallback!.slot);
  }
});

test.for(['null', '{', 'that of an earlier pointer'])('a fallback that is %s is replaced at once', async (text) => {
  const cell = await withTwoChains();
  const key = keyIn(cell.place, 'snapshot');
  const earlier = (await getItem(cell.place, key))!.fallback!;
  await cell.next();
  await putItem(cell.place, { ...(await getItem(cell.place, key)), fallback: text.length > 4 ? earlier : { S: text } });
  expect((await cell.snapshots.pointer())!.fallback).toBeUndefined();
  expect((await cell.next()).sources).toBeUndefined();
});

test('a chain that a recovery would not find is started again', async () => {
  const cell = await withTwoChains();
  const { sources } = (await cell.snapshots.retained())[1]!;
  await deleteItem(cell.place, keyIn(cell.place, `attempt#${sources![0]!.id}`));
  expect((await cell.next()).sources).toBeUndefined();
});

test('the snapshots in the table do not become more', async () => {
  const cell = await withTwoChains();
  for (let n = 0; n < 40; n += 1) {
    cell.change(n % 10 === 0 ? KEYS : 1);
    await cell.snapshot();
  }
  // The checked one and its copy, and the base and the delta of each chain.
  expect(await cell.snapshots.attempts()).toHaveLength(6);
  expect(cell.table.items.size).toBe(2 * 6 + 1);
});
