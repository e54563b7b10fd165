/**
 * Checks that each record of a shard takes effect exactly once (S27), except those that an operator has skipped or
 * replayed. An operator's change must apply at most once, only to the expected value, and as its result says.
 */
import { isDeepStrictEqual } from 'node:util';
import type { CheckpointEffects } from '../../../../../lib/candidate/term/checkpoint.js';
import type { Item } from '../../../../../lib/dynamo/item.js';
import type { Operator, ShardSimulation } from './simulation.js';
import { numberIn } from './token-checker.js';

/** The checkpoint of a poller. */
export interface Cursor {
  /** The last record that is done. Records are numbered from 1. */
  readonly offset: number;
  /** The number of the operator's change that has stored it. */
  readonly change?: number;
}

interface Change {
  readonly expected: Cursor | undefined;
  applied: number;
  wasRefused: boolean;
}

export const offsetOf = (cursor: unknown): number => (cursor as Cursor | undefined)?.offset ?? 0;

/** The write with which a record takes effect. It is not idempotent. */
export const effectOf = (lane: number, record: number): CheckpointEffects['items'][number] => ({
  Update: {
    TableName: 'effects',
    Key: { pk: `effects#${lane}`, sk: `${record}` },
    UpdateExpression: 'ADD #times :one',
    ExpressionAttributeNames: { '#times': 'times' },
    ExpressionAttributeValues: { ':one': 1 },
  },
});

export class Ledger {
  readonly changes: Change[] = [];
  /** The operators' moves of each lane's cursor, in the order in which the table has applied them. */
  readonly #moves: { readonly lane: number; readonly from: number; readonly to: number }[] = [];

  constructor(private readonly sim: ShardSimulation) {
    sim.operated = (lane, was, is) => this.#applied(lane, was, is);
  }

  /** Reads a lane's cursor and moves it by so many records. */
  async move({ pool }: Operator, lane: number, records: number, expects: boolean): Promise<void> {
    const { value } = await pool.lane(lane).checkpointStatus();
    const change: Change = {
      expected: expects ? (value as Cursor | undefined) : undefined,
      applied: 0,
      wasRefused: false,
    };
    const cursor: Cursor = { offset: Math.max(0, offsetOf(value) + records), change: this.changes.push(change) - 1 };
    const { changed } = await pool.lane(lane).setCheckpoint(cursor, change.expected && { expect: change.expected });
    change.wasRefused = !changed;
    if (changed !== change.applied > 0)
      this.sim.broken('S27', `a change was applied ${change.applied} times, and reported as \`changed: ${changed}\``);
  }

  /** Compares the effects of the first records of each lane with its checkpoint. */
  check(records: number): void {
    const { sim } = this;
    for (let lane = 0; lane < sim.lanes; lane += 1) {
      const moves = this.#moves.filter((move) => move.lane === lane);
      for (let record = 1; record <= records; record += 1) {
        const isDoneAt = (offset: number) => Number(record <= offset);
        const skips = moves.reduce((sum, { from, to }) => sum + isDoneAt(to) - isDoneAt(from), 0);
        const due = isDoneAt(offsetOf(sim.checkpoint(lane))) - skips;
        const times = numberIn(sim.data.items.get(`effects#${lane} ${record}`), 'times');
        if (times !== due) sim.broken('S27', `record ${record} of lane ${lane} took effect ${times} times, not ${due}`);
      }
    }
  }

  #applied(lane: number, was: Item | undefined, is: Item): void {
    const before: Cursor | undefined = was?.checkpoint && JSON.parse(was.checkpoint.S!);
    const after: Cursor = JSON.parse(is.checkpoint!.S!);
    const change = this.changes[after.change!]!;
    change.applied += 1;
    this.#moves.push({ lane, from: offsetOf(before), to: after.offset });
    if (change.applied > 1) this.sim.broken('S27', `an operator's change of lane ${lane} was applied twice`);
    if (change.wasRefused) this.sim.broken('S27', `a change of lane ${lane} was applied after its refusal`);
    if (change.expected !== undefined && !isDeepStrictEqual(before, change.expected))
      this.sim.broken('S27', `an operator has replaced a checkpoint of lane ${lane} that was not the expected one`);
  }
}
