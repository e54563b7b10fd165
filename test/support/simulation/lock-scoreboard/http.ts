/** Callers that use the lease API's real app, without sockets. */
import { every, realClock, sleep } from '../../../../lib/base/clock.js';
import { systemRandom } from '../../../../lib/base/random.js';
import type { AnyDynamoDBClient } from '../../../../lib/dynamo/client.js';
import { type LeaseApi, leaseApi } from '../../../../lib/http/api/app.js';
import type { SimulatedHost } from '../../../../lib/simulation/kernel/machine.js';
import { type Board, type Caller, type CallerFactory, type Held, LOCK } from './board.js';

const SERVERS = 8;
const TIMINGS = { leaseMs: 10_000, renewMs: 3_000 };

interface Refusal {
  readonly retryAfterMs: number;
  readonly office: { readonly term: number; readonly version: string };
}

const serversByBoard = new WeakMap<Board, readonly LeaseApi[]>();

/**
 * The API takes no effects, so this replaces the system's clock and randomness until the board ends. With one clock,
 * the servers share what they have seen of a lease's expiry, but nothing about waiters.
 */
function startServers(board: Board): readonly LeaseApi[] {
  const host = board.host();
  const [clock, random] = [{ ...realClock }, { ...systemRandom }];
  Object.assign(realClock, host.clock);
  Object.assign(systemRandom, host.random);
  board.cleanUps.push(() => {
    Object.assign(realClock, clock);
    Object.assign(systemRandom, random);
  });
  const servers = Array.from({ length: SERVERS }, () => {
    const client = board.client(host) as AnyDynamoDBClient;
    return leaseApi({ tableName: LOCK.tableName, locks: [LOCK.name], client });
  });
  serversByBoard.set(board, servers);
  return servers;
}

/** Each request reaches another server than the one before. */
class HttpClient {
  readonly host: SimulatedHost;
  readonly #id: string;
  readonly #servers: readonly LeaseApi[];
  #requests = 0;
  #seen: { readonly version: string; readonly since: number } | undefined;

  constructor(
    protected readonly board: Board,
    private readonly latencyMs: number,
  ) {
    this.host = board.host();
    this.#id = this.host.random.id();
    this.#servers = serversByBoard.get(board) ?? startServers(board);
  }

  protected get now(): number {
    return this.board.world.now;
  }

  protected newAttempt(): string {
    return this.host.random.id().padEnd(16, '-');
  }

  protected async ask(attempt: string, waitMs: number, headers: object = {}): Promise<Held | Refusal> {
    const seen = this.#seen && { version: this.#seen.version, unchangedMs: Math.floor(this.now - this.#seen.since) };
    const reply = await this.#post<Refusal | { term: number }>(
      'acquire',
      { ...TIMINGS, attempt, waitMs, seen },
      headers,
    );
    if (!('office' in reply)) return this.#hold(attempt, reply.term);
    const { version } = reply.office;
    if (version !== this.#seen?.version) this.#seen = { version, since: this.now };
    return reply;
  }

  async #hold(attempt: string, term: number): Promise<Held> {
    let beat = 0;
    let sending: Promise<unknown> = Promise.resolve();
    const send = (route: string): Promise<unknown> => {
      beat += 1;
      const body = { attempt, term, beat };
      sending = sending.then(() => this.#post(route, body));
      return sending;
    };
    await send('heartbeat');
    const lost = new AbortController();
    const renew = (): void => void send('heartbeat').catch((error) => lost.abort(error));
    const stopRenewing = every(this.host.clock, TIMINGS.renewMs, renew);
    const release = (): Promise<unknown> => {
      stopRenewing();
      return send('resign');
    };
    return { signal: lost.signal, release };
  }

  /** @throws for any problem but `Held` */
  async #post<Reply>(route: string, fields: object, more: object = {}): Promise<Reply> {
    const body = JSON.stringify({ key: LOCK.key, id: this.#id, ...fields });
    const headers = { 'content-type': 'application/json', 'content-length': `${body.length}`, ...more };
    this.#requests += 1;
    const { app } = this.#servers[this.#requests % SERVERS]!;
    await sleep(this.host.clock, this.board.oneWayMs(this.latencyMs));
    const response = await app.request(`/locks/${LOCK.name}/${route}`, { method: 'POST', headers, body });
    const reply = (await response.json()) as Reply & { code?: string };
    if (!response.ok && reply.code !== 'Held') throw new Error(`${route} has failed: ${JSON.stringify(reply)}`);
    await sleep(this.host.clock, this.board.oneWayMs(this.latencyMs));
    return reply;
  }
}

/** Waits between its requests, and keeps its place in the queue with the headers of the HTTP API. */
class ShortPoller extends HttpClient implements Caller {
  readonly kind = 'short requests';

  async acquire(timeoutMs: number): Promise<Held | undefined> {
    const attempt = this.newAttempt();
    const began = this.now;
    const deadline = began + timeoutMs;
    let firstTerm: number | undefined;
    for (;;) {
      const isLastTry = this.now >= deadline;
      const reply = await this.ask(attempt, 0, {
        ...(!isLastTry && { 'Tenure-Waited-Ms': `${Math.floor(this.now - began)}` }),
        ...(firstTerm !== undefined && { 'Tenure-First-Term': `${firstTerm}` }),
      });
      if ('release' in reply) return reply;
      if (isLastTry) return undefined;
      firstTerm ??= reply.office.term;
      const pollMs = this.board.random.between(250, 500);
      await sleep(this.host.clock, Math.min(pollMs, reply.retryAfterMs, deadline - this.now));
    }
  }
}

/** Sends the requests of the `Lock` in release 0.8's examples/http/tenure.py, and pauses when that does. */
class LongPoller extends HttpClient implements Caller {
  readonly kind = 'long polls';
  waitMs = 20_000;
  /** For how long it has held the lock, less the gaps. */
  #streakMs = 0;
  #countedUntil = 0;

  async acquire(timeoutMs: number): Promise<Held | undefined> {
    const attempt = this.newAttempt();
    const deadline = this.now + timeoutMs;
    await sleep(this.host.clock, Math.min(this.#pauseMs(), timeoutMs / 2));
    // With a timeout, the first request does not wait.
    for (let waits = !Number.isFinite(timeoutMs); this.now < deadline; waits = true) {
      const reply = await this.ask(attempt, waits ? Math.ceil(Math.min(this.waitMs, deadline - this.now)) : 0);
      if ('release' in reply) return this.#counted(reply);
    }
    return undefined;
  }

  #counted(held: Held): Held {
    const began = this.now;
    const release = async (): Promise<void> => {
      await held.release();
      this.#streakMs += this.now - began;
      this.#countedUntil = this.now;
    };
    return { signal: held.signal, release };
  }

  #pauseMs(): number {
    const gapMs = this.now - this.#countedUntil;
    this.#countedUntil = this.now;
    this.#streakMs = Math.max(0, this.#streakMs - gapMs);
    if (this.#streakMs < 2_000) return 0;
    this.#streakMs = 0;
    return Math.max(0, 750 - gapMs);
  }
}

/** @param latencyMs of a round trip to the server, without the server's own requests */
export function shortRequests(latencyMs = 10): CallerFactory {
  return (board) => new ShortPoller(board, latencyMs);
}

export function longPolls(latencyMs = 10, waitMs = 20_000): CallerFactory {
  return (board) => Object.assign(new LongPoller(board, latencyMs), { waitMs });
}
