/**
 * Limits the rate of failed logins, for each user at an address and for each address.
 *
 * Many clients share an address behind a load balancer, and often a user too. So a login over the limit waits in a queue
 * instead of being refused, and a successful one costs nothing. Only a flood gets logins refused.
 *
 * Clients that retry an old password must not fill the queue. Where the server sees the password, a wrong one counts only
 * once, because a repeat is no new guess. Where it does not, refusals are delayed, which slows the clients that wait for them.
 */
import { createHash, createHmac, randomBytes } from 'node:crypto';
import { BoundedMap } from '../../base/bounded-map.js';
import { type Clock, sleep } from '../../base/clock.js';
import { Latch } from '../../base/latch.js';

/** `limited` means that the password was not checked. */
export type LoginOutcome = 'accepted' | 'rejected' | 'limited';

export interface Login {
  /** The client's IP address, without a port. */
  readonly address: string;
  /** The name that the client gave. Pass unknown names too, or the limit would reveal which exist. */
  readonly user: string;
  /** The password and what it is compared with, if the server sees it. The same text must always get the same verdict. */
  readonly guess?: string | undefined;
  /** For a login without a `guess`: how long its refusal may be delayed. Default: 0. */
  readonly maxDelayMs?: number | undefined;
}

type Verify = () => LoginOutcome | Promise<LoginOutcome>;

interface Rate {
  /** The failures that are allowed at once. Logins in progress count, because they may fail. */
  readonly burst: number;
  /** After those, one is allowed in this time. */
  readonly intervalMs: number;
}

const USER_RATE: Rate = { burst: 10, intervalMs: 500 };
const ADDRESS_RATE: Rate = { burst: 50, intervalMs: 200 };
/** A failure at the limit refuses the logins that have waited this long. Behind successful logins, any wait is allowed. */
const MAX_WAIT_MS = 5_000;
/** Logins that wait or run, from one address and from all. */
const MAX_PENDING_PER_ADDRESS = 5_000;
const MAX_PENDING = 20_000;
/** Beyond this many users and addresses with recent failures, or wrong guesses, the least recently used is forgotten. */
const MAX_REMEMBERED = 10_000;
/** Paces a client that repeats a wrong guess without a pause. */
const REPEAT_DELAY_MS = 500;
/** For each delayed refusal of an address. Its clients then retry once in this time together, which is below the limits. */
const DELAY_STEP_MS = 1_000;

export class LoginLimiter {
  /** The buckets of pending logins. */
  readonly #active = new Map<string, Bucket>();
  /** The other buckets that are not full. */
  readonly #remembered = new BoundedMap<string, Bucket>(MAX_REMEMBERED);
  readonly #pendingByAddress = new Map<string, number>();
  #pending = 0;
  /** The guesses that wait or run, and those that were wrong, by a keyed hash. */
  readonly #guesses = new Map<string, Promise<LoginOutcome>>();
  readonly #wrong = new BoundedMap<string, true>(MAX_REMEMBERED);
  #hashKey: Buffer | undefined;
  /** Delayed refusals take no place from pending logins. */
  readonly #delayedByAddress = new Map<string, number>();
  #delayed = 0;
  readonly #closed = new Latch();

  constructor(private readonly clock: Clock) {}

  /** The number of users, addresses and guesses in memory. */
  get size(): number {
    return this.#active.size + this.#remembered.size + this.#guesses.size + this.#wrong.size;
  }

  /** Runs `verify` when the limits allow it, unless the guess is known to be wrong. If it throws, so does this, and that counts as a failure. */
  async attempt({ address, user, guess, maxDelayMs = 0 }: Login, verify: Verify): Promise<LoginOutcome> {
    const userKey = `${address} ${createHash('sha256').update(user).digest('base64')}`;
    // The user's bucket comes first, so that one user's queue takes few places in that of the address.
    const check = () => this.#through(userKey, USER_RATE, () => this.#through(address, ADDRESS_RATE, verify));
    if (guess === undefined) {
      const outcome = await this.#whilePending(address, check);
      if (outcome === 'rejected' && (this.#isHalfFull(userKey) || this.#isHalfFull(address))) {
        const ahead = this.#delayedByAddress.get(address) ?? 0;
        await this.#delay(address, Math.min(maxDelayMs, (ahead + 1) * DELAY_STEP_MS));
      }
      return outcome;
    }
    this.#hashKey ??= randomBytes(32);
    const id = createHmac('sha256', this.#hashKey).update(`${userKey} ${guess}`).digest('base64');
    if (!this.#wrong.has(id)) return this.#whilePending(address, () => this.#checkOnce(id, check, verify));
    this.#wrong.set(id, true);
    await this.#delay(address, REPEAT_DELAY_MS);
    return 'rejected';
  }

  /** Ends the delays, whose timers would keep the process alive. */
  close(): void {
    this.#closed.set();
  }

  /** Concurrent logins with the same guess share one place in the queue. */
  async #checkOnce(id: string, check: () => Promise<LoginOutcome>, verify: Verify): Promise<LoginOutcome> {
    const first = this.#guesses.get(id);
    if (first !== undefined) return first.then((outcome) => (outcome === 'accepted' ? verify() : outcome));
    const checking = check();
    this.#guesses.set(id, checking);
    try {
      const outcome = await checking;
      if (outcome === 'rejected') this.#wrong.set(id, true);
      return outcome;
    } finally {
      this.#guesses.delete(id);
    }
  }

  async #whilePending(address: string, login: () => Promise<LoginOutcome>): Promise<LoginOutcome> {
    if (this.#pending >= MAX_PENDING || (this.#pendingByAddress.get(address) ?? 0) >= MAX_PENDING_PER_ADDRESS)
      return 'limited';
    this.#pending += 1;
    add(this.#pendingByAddress, address, 1);
    try {
      return await login();
    } finally {
      this.#pending -= 1;
      add(this.#pendingByAddress, address, -1);
    }
  }

  async #delay(address: string, ms: number): Promise<void> {
    if (ms === 0 || this.#delayed >= MAX_PENDING) return;
    this.#delayed += 1;
    add(this.#delayedByAddress, address, 1);
    await sleep(this.clock, ms, this.#closed);
    this.#delayed -= 1;
    add(this.#delayedByAddress, address, -1);
  }

  #isHalfFull(key: string): boolean {
    return (this.#active.get(key) ?? this.#remembered.get(key))?.isHalfFull === true;
  }

  async #through(key: string, rate: Rate, login: Verify): Promise<LoginOutcome> {
    const bucket = this.#active.get(key) ?? this.#remembered.get(key) ?? new Bucket(this.clock, rate);
    this.#remembered.delete(key);
    this.#active.set(key, bucket);
    if (!(await bucket.enter())) return 'limited';
    let outcome: LoginOutcome = 'rejected';
    try {
      outcome = await login();
      return outcome;
    } finally {
      bucket.leave(outcome === 'rejected');
      if (bucket.isIdle) this.#retire(key, bucket);
    }
  }

  #retire(key: string, bucket: Bucket): void {
    this.#active.delete(key);
    if (bucket.failures > 0) this.#remembered.set(key, bucket);
  }
}

function add(counts: Map<string, number>, key: string, change: number): void {
  const count = (counts.get(key) ?? 0) + change;
  if (count === 0) counts.delete(key);
  else counts.set(key, count);
}

/** A leaky bucket of failures, with a queue. */
class Bucket {
  /** When all failures will have leaked, on the monotonic clock. */
  #emptyAtMs = Number.NEGATIVE_INFINITY;
  #running = 0;
  readonly #waiting: { readonly sinceMs: number; readonly resolve: (mayRun: boolean) => void }[] = [];
  #cancelTimer: (() => void) | undefined;

  constructor(
    private readonly clock: Clock,
    private readonly rate: Rate,
  ) {}

  get failures(): number {
    return Math.max(0, Math.ceil((this.#emptyAtMs - this.clock.now().mono) / this.rate.intervalMs));
  }

  get isHalfFull(): boolean {
    return this.failures > this.rate.burst / 2;
  }

  get isIdle(): boolean {
    return this.#running === 0 && this.#waiting.length === 0;
  }

  /** Resolves with false if the login is refused. Otherwise {@link leave} must follow. */
  enter(): Promise<boolean> {
    return new Promise((resolve) => {
      this.#waiting.push({ sinceMs: this.clock.now().mono, resolve });
      this.#admit();
    });
  }

  leave(hasFailed: boolean): void {
    this.#running--;
    if (hasFailed) {
      const now = this.clock.now().mono;
      this.#emptyAtMs = Math.max(this.#emptyAtMs, now) + this.rate.intervalMs;
      if (this.failures >= this.rate.burst - 1)
        while (this.#waiting.length > 0 && now - this.#waiting[0]!.sinceMs >= MAX_WAIT_MS)
          this.#waiting.shift()!.resolve(false);
    }
    this.#admit();
  }

  #admit(): void {
    const { burst, intervalMs } = this.rate;
    const { failures } = this;
    this.#cancelTimer?.();
    for (; this.#waiting.length > 0 && failures + this.#running < burst; this.#running++)
      this.#waiting.shift()!.resolve(true);
    if (this.#waiting.length === 0 || failures === 0) return;
    const nextLeakAtMs = this.#emptyAtMs - (failures - 1) * intervalMs;
    this.#cancelTimer = this.clock.after(Math.max(1, nextLeakAtMs - this.clock.now().mono), () => this.#admit());
  }
}
