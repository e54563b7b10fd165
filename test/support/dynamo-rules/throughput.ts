/**
 * DynamoDB's throughput limits, as token buckets that hold one second's units. A request is admitted while its buckets
 * are not empty, and charged afterwards, so a large item leaves a debt. Real tables may save up for longer, but do not
 * promise to.
 */
import type { Units } from '../capacity-units.js';

const PARTITION: Units = { writes: 1_000, reads: 3_000 };
/** The limits of a new table that is billed on demand. */
const NEW_TABLE: Units = { writes: 4_000, reads: 12_000 };

/** What a request draws on. An index has the limits of a table, and each partition key those of a partition. */
export interface Draw {
  readonly kind: keyof Units;
  readonly table: string;
  readonly partition: string | undefined;
}

interface Bucket {
  units: number;
  atMs: number;
}

export class Throughput {
  readonly #buckets = new Map<string, Bucket>();
  readonly #table: Units;

  constructor(
    private readonly nowMs: () => number,
    { writes = NEW_TABLE.writes, reads = NEW_TABLE.reads }: Partial<Units> = {},
  ) {
    this.#table = { writes, reads };
  }

  admits(draw: Draw): boolean {
    return this.#bucketsOf(draw).every(({ units }) => units > 0);
  }

  charge(draw: Draw, units: number): void {
    for (const bucket of this.#bucketsOf(draw)) bucket.units -= units;
  }

  #bucketsOf({ kind, table, partition }: Draw): Bucket[] {
    const whole = this.#refilled(`${kind} ${table}`, this.#table[kind]);
    return partition === undefined
      ? [whole]
      : [whole, this.#refilled(`${kind} ${table} ${partition}`, PARTITION[kind])];
  }

  #refilled(name: string, perSecond: number): Bucket {
    const atMs = this.nowMs();
    const bucket = this.#buckets.get(name) ?? { units: perSecond, atMs };
    bucket.units = Math.min(perSecond, bucket.units + (perSecond * (atMs - bucket.atMs)) / 1_000);
    bucket.atMs = atMs;
    this.#buckets.set(name, bucket);
    return bucket;
  }
}
