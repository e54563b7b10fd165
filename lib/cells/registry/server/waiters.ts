/** The blocking queries of one gateway, by what they wait for. */
import type { Clock } from '../../../base/clock.js';
import { type Interval, RangeIndex } from '../../gateway/range-index.js';
import { link } from '../machine/state.js';
import type { Change, Topic } from '../machine/types.js';
import { Turnstile } from './turnstile.js';

/** The part of the state on which a read depends. */
export type Watch = { readonly key: string } | { readonly prefix: string } | { readonly topics: readonly Topic[] };

/** A time slice ends after this many queries have been answered, so that the cell's heartbeats can run. */
export const WAKES_PER_TIME_SLICE = 100;

type Wake = () => void;

/** Sorts after every key, because no key is this long. */
const AFTER_ALL_KEYS = '\uffff'.repeat(1 << 16);

/** The first string after all that start with the prefix. */
function endOf(prefix: string): string {
  let length = prefix.length;
  while (prefix[length - 1] === '\uffff') length -= 1;
  return length === 0
    ? AFTER_ALL_KEYS
    : prefix.slice(0, length - 1) + String.fromCharCode(prefix.charCodeAt(length - 1) + 1);
}

export class Waiters {
  readonly #all = new Map<Wake, { readonly step: Wake; unlink: (() => void) | undefined }>();
  readonly #byChange = new Map<Change, Set<Wake>>();
  readonly #byPrefix = new RangeIndex<Interval & { readonly wake: Wake }>();
  readonly #turnstile: Turnstile;

  constructor(clock: Clock) {
    this.#turnstile = new Turnstile(clock, WAKES_PER_TIME_SLICE);
  }

  get size(): number {
    return this.#all.size;
  }

  /** Calls `wake` once, after a change of what is watched or at {@link wakeAll}, unless it is removed first. */
  add(watch: Watch, wake: Wake): void {
    const step = () => {
      this.remove(wake);
      wake();
    };
    if ('prefix' in watch) {
      const range = { key: watch.prefix, end: endOf(watch.prefix), wake };
      this.#byPrefix.add(range);
      this.#all.set(wake, { step, unlink: () => this.#byPrefix.delete(range) });
      return;
    }
    const changes: readonly Change[] = 'key' in watch ? [`key:${watch.key}`] : watch.topics;
    const linkAll = (isMember: boolean) => {
      for (const change of changes) link(this.#byChange, change, wake, isMember);
    };
    linkAll(true);
    this.#all.set(wake, { step, unlink: () => linkAll(false) });
  }

  remove(wake: Wake): void {
    const waiter = this.#all.get(wake);
    if (waiter === undefined) return;
    waiter.unlink?.();
    this.#turnstile.withdraw(waiter.step);
    this.#all.delete(wake);
  }

  /** @param changes sorted */
  notify(changes: readonly Change[]): void {
    const due = changes.flatMap((change) => [...(this.#byChange.get(change) ?? [])]);
    const keys = changes.filter((change) => change.startsWith('key:')).map((change) => change.slice('key:'.length));
    this.#byPrefix.visit(keys, ({ wake }) => due.push(wake));
    for (const wake of due) this.wakeSoon(wake);
  }

  wakeAll(): void {
    for (const wake of [...this.#all.keys()]) this.wakeSoon(wake);
  }

  /** Wakes it now, or in a later time slice if this one has woken enough. */
  wakeSoon(wake: Wake): void {
    const waiter = this.#all.get(wake);
    if (waiter?.unlink === undefined) return;
    // Further changes need not find it again.
    waiter.unlink();
    waiter.unlink = undefined;
    this.#turnstile.enter(waiter.step);
  }
}
