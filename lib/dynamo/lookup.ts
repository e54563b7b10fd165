/**
 * Name lookups that a reconnect does not have to wait for. `dns.lookup` runs in Node's thread pool, where it can queue
 * behind the application's file, hash and compression work for longer than a lease.
 */
import dns, { type LookupAddress, type LookupOptions } from 'node:dns';
import type { LookupFunction } from 'node:net';
import { realClock, sleep } from '../base/clock.js';
import { Latch } from '../base/latch.js';

/** How long a new connection waits for fresh addresses before it uses the last good ones. */
const FRESH_WAIT_MS = 50;
/** How often addresses are refreshed while they are in use, and when an unanswered lookup is sent again. */
const REFRESH_MS = 30_000;

/** The arguments of a lookup's callback: a list if `all` was set, and otherwise one address and its family. */
type Answer = [address: string | LookupAddress[], family?: number | undefined];

/** Reads `dns.lookup` on each call, because applications replace it. */
const systemLookup: LookupFunction = (hostname, options, callback) => dns.lookup(hostname, options, callback);

/** The last good answer for one name and one set of options. */
class KnownName {
  #askedAt = performance.now();
  #lookup: Latch | undefined;

  constructor(
    private readonly ask: (callback: Parameters<LookupFunction>[2]) => void,
    private answer: Answer,
  ) {}

  /** A fresh answer if one comes quickly, and otherwise the last good one. */
  async current(): Promise<Answer> {
    if (this.#lookup?.isSet === false) this.refreshIfOld();
    else this.#refresh();
    const waitMs = this.#askedAt + FRESH_WAIT_MS - performance.now();
    if (waitMs > 0) await sleep(realClock, waitMs, this.#lookup!);
    return this.answer;
  }

  refreshIfOld(): void {
    if (performance.now() - this.#askedAt >= REFRESH_MS) this.#refresh();
  }

  #refresh(): void {
    const lookup = new Latch();
    this.#lookup = lookup;
    this.#askedAt = performance.now();
    try {
      this.ask((error, ...answer) => {
        if (isGood(error, answer)) this.answer = answer;
        lookup.set();
      });
    } catch {
      lookup.set(); // like a lookup that fails
    }
  }
}

const isGood = (error: unknown, [address]: Answer): boolean => !error && address?.length > 0;

/** Keyed by the lookup function, so that a new client benefits from what earlier ones have found. */
const known = new WeakMap<LookupFunction, Map<string, KnownName>>();

/** The lookups of one connection pool. */
export class Lookups {
  readonly #used = new Set<KnownName>();

  /** Wraps a `lookup` option. Only the first successful lookup of a name is waited for, however long it takes. */
  remembering(lookup: LookupFunction = systemLookup): LookupFunction {
    const names = known.get(lookup) ?? new Map<string, KnownName>();
    known.set(lookup, names);
    return (hostname: string, options: LookupOptions, callback) => {
      const key = JSON.stringify([hostname, options]);
      const name = names.get(key);
      if (name !== undefined) {
        this.#used.add(name);
        void name.current().then((answer) => callback(null, ...answer));
        return;
      }
      lookup(hostname, options, (error, ...answer) => {
        if (isGood(error, answer)) {
          if (!names.has(key)) names.set(key, new KnownName((done) => lookup(hostname, options, done), answer));
          this.#used.add(names.get(key)!);
        }
        callback(error, ...answer);
      });
    };
  }

  /** Refreshes old addresses in the background, because one connection can outlive them by hours. */
  refreshOld(): void {
    for (const name of this.#used) name.refreshIfOld();
  }
}
