/**
 * The latest record that this process knows. All reads and write replies pass through here, in any order, and only
 * newer versions are emitted (monotonic observers).
 */
import type { Clock } from '../base/clock.js';
import { TenureError } from '../base/errors.js';
import type { ReadonlyLatch } from '../base/latch.js';
import { Broadcast } from '../base/wake-up.js';
import { compareVersions, type LeaseRecord, sameVersion } from '../lease/record.js';
import type { Emitter } from './events.js';
import { leaderStatusOf, sameLeadership } from './leader-status.js';

/**
 * A token taken just before a strongly consistent read. The read cannot return anything older than was seen by then.
 */
export type ReadToken = number;

export class View {
  #latest: LeaseRecord | undefined;
  #versionsSeen = 0;
  #changes = 0;
  readonly #changed = new Broadcast();

  constructor(
    private readonly election: string,
    private readonly clock: Clock,
    private readonly emitter: Emitter,
  ) {}

  /** The newest record seen; undefined before the first read, or if there is no record. */
  get latest(): LeaseRecord | undefined {
    return this.#latest;
  }

  /** How many changes of leadership have been seen, counting the first read. */
  get changes(): number {
    return this.#changes;
  }

  readToken(): ReadToken {
    return this.#versionsSeen;
  }

  /** Whether this record is older than one seen before, because of a stale read or a restored table. */
  isOlder(record: LeaseRecord | undefined): boolean {
    if (this.#latest === undefined) return false;
    return record === undefined || compareVersions(record, this.#latest) < 0;
  }

  /**
   * Records an observation. `strong` is the token of a strongly consistent read. Without one, an older version is just
   * a late reply and is ignored.
   */
  see(record: LeaseRecord | undefined, strong?: ReadToken): void {
    const was = this.#latest;
    if (this.isOlder(record)) {
      if (strong === undefined || strong < this.#versionsSeen) return;
      this.#rewound(was!, record);
    }
    if (this.#changes > 0 && record !== undefined && sameVersion(record, was)) {
      this.#latest = record; // same version, but the challenger may have changed
      return;
    }
    this.#latest = record;
    this.#versionsSeen += 1;
    if (this.#changes > 0 && sameLeadership(was, record)) return;
    this.#changes += 1;
    this.emitter.emit('office', leaderStatusOf(this.election, record, this.clock.now().wall));
    this.#changed.notify();
  }

  /** Set at the next change of leadership. */
  get changed(): ReadonlyLatch {
    return this.#changed.next;
  }

  #rewound(was: LeaseRecord, record: LeaseRecord | undefined): void {
    const now = record === undefined ? 'there is none' : `it is at term ${record.term}, beat ${record.beat}`;
    const error = new TenureError(
      record === undefined ? 'RecordVanished' : 'TermFell',
      `The record of election "${this.election}" went back: term ${was.term}, beat ${was.beat} was seen, and now ${now}. ` +
        'The table was restored, replaced or edited, and fencing tokens may repeat: raise the term of the record by hand ' +
        'above every one that was used.',
      { details: { was, found: record } },
    );
    this.emitter.emit('error', error);
  }
}
