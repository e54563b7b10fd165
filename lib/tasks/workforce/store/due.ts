/** A task's position in the index: its priority, then its due time. */

/** 1 is the most urgent, 3 the least. */
export type Priority = 1 | 2 | 3;

/** A delay is absent (`#`), of any length (`!`), or a retry's of at most {@link maxBackoffMs} of this digit. */
type DelayKind = '#' | '!' | number;

/** Enough until the year 5138. */
const AT_DIGITS = 14;
const KIND_INDEX = 2 + AT_DIGITS;
/** A worker whose clock is this far behind still waits for a retry. */
const MAX_SKEW_MS = 10_000;

/** The upper bound of a retry's delay. */
const maxBackoffMs = (digit: number): number => 1.25 * Math.min(300_000, 1000 * 2 ** digit);

/** The kind of a retry's delay: the tightest bound that holds. */
export function delayKindOf(delayMs: number): DelayKind {
  for (let digit = 0; digit <= 9; digit += 1) if (delayMs + MAX_SKEW_MS <= maxBackoffMs(digit)) return digit;
  return delayMs <= maxBackoffMs(9) ? 9 : '!';
}

export class Due {
  readonly priority: Priority;
  /** In epoch ms. */
  readonly at: number;
  readonly key: string;
  readonly delay: DelayKind;

  /** @param sortKey the stored attribute `due` */
  constructor(readonly sortKey: string) {
    const kind = sortKey[KIND_INDEX];
    this.priority = Number(sortKey[0]) as Priority;
    this.at = Number(sortKey.slice(2, KIND_INDEX));
    this.key = sortKey.slice(KIND_INDEX + 1);
    this.delay = kind === '#' || kind === '!' ? kind : Number(kind);
  }

  static of(priority: Priority, at: number, key: string, delay: DelayKind = '#'): Due {
    return new Due(`${priority}#${String(Math.round(at)).padStart(AT_DIGITS, '0')}${delay}${key}`);
  }

  /** Whether the task may start at once, even if the clocks of two processes disagree. */
  get isImmediate(): boolean {
    return this.delay === '#';
  }

  /** Whether the task may start. A retry time beyond the longest possible backoff came from a wrong clock, and is ignored. */
  isReached(now: number): boolean {
    const { at, delay } = this;
    return delay === '#' || at <= now || (delay !== '!' && at > now + maxBackoffMs(delay));
  }

  equals(other: Due | undefined): boolean {
    return this.sortKey === other?.sortKey;
  }

  /** This position, or the next if it equals `earlier`, so that no delayed claim for that one matches. */
  distinctFrom(earlier: Due | undefined): Due {
    return this.equals(earlier) ? Due.of(this.priority, this.at + 1, this.key, this.delay) : this;
  }
}
