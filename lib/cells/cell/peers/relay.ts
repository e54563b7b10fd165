/**
 * Keeps a gateway in its cell while it alone cannot reach the table, by sending its requests through another member.
 * A relayed request is as safe as a direct one: it reaches the table after it was made, and it may fail, or take effect
 * late or twice.
 */
import { every } from '../../../base/clock.js';
import { isTransient, TenureError } from '../../../base/errors.js';
import { isThrottled } from '../../../dynamo/failure.js';
import type { LogStore } from '../../../log/store.js';
import type { CellContext, Relaying } from '../context.js';
import type { SnapshotPointer } from '../snapshot/store.js';
import type { Links } from './links.js';
import { RelayLinks } from './relay-links.js';
import type { RelayAnswer, RelayRequest, TableRequest } from './relay-messages.js';

/** The gateway looks for a member when a request has failed or has taken this share of the lease, and at most that often. */
const PATIENCE = 1 / 12;
const ASKED_AT_ONCE = 3;
/** While it relays, it tries the table this often per lease. It returns after as many successes in a row. */
const TRIES_PER_LEASE = 3;
const REPORT_EVERY_MS = 60_000;
/** The cheapest request that shows whether the table answers. */
const PROBE: TableRequest = { do: 'pointer' };

type Context = Pick<CellContext, 'log' | 'snapshots' | 'clock' | 'timings' | 'title' | 'report'>;

export class Relay implements Relaying {
  readonly log: LogStore;
  /** Undefined unless this gateway is a member. */
  #peers: RelayLinks | undefined;
  /** The member through which requests go. */
  #via: number | undefined;
  #isCutOff = false;
  /** Each sends a direct request that is overdue through {@link #via} as well. */
  readonly #overdue = new Set<() => void>();
  /** The number of direct requests that have succeeded. */
  #successes = 0;
  #triesInARow = 0;
  #nextPeer = 0;
  #searchedAt = Number.NEGATIVE_INFINITY;
  #triedAt = Number.NEGATIVE_INFINITY;
  #reportedAt = Number.NEGATIVE_INFINITY;

  constructor(private readonly context: Context) {
    const { log } = context;
    const { ring, slotBytes, writeUnitsPerSecond, oldSlots, damage } = log;
    this.log = {
      ring,
      slotBytes,
      writeUnitsPerSecond,
      oldSlots,
      damage,
      read: (slot, options) => log.read(slot, options),
      put: (slot, options) => this.#send({ do: 'put', slot }, () => log.put(slot, options)),
      readOn: (slot, max, options) =>
        this.#send({ do: 'readOn', slot, max, eventual: options?.eventual === true }, () =>
          log.readOn(slot, max, options),
        ),
    };
  }

  /** Whether requests are relayed, and the table has failed again since the request that caused this. */
  get isRelaying(): boolean {
    return this.#via !== undefined && this.#isCutOff;
  }

  /** Whether requests go to the table itself. */
  get isDirect(): boolean {
    return this.#via === undefined;
  }

  pointer(): Promise<SnapshotPointer | undefined> {
    return this.#send({ do: 'pointer' }, () => this.context.snapshots.pointer());
  }

  serves(peer: number): boolean {
    return this.#peers?.serves(peer) === true;
  }

  /** Called with the links of each membership. */
  connect(links: Links, hasLease: () => boolean): void {
    const { clock, timings } = this.context;
    const mayServe = () => hasLease() && this.#via === undefined;
    this.#peers = new RelayLinks(this.context, clock, timings.leaseMs, links, mayServe);
  }

  disconnect(): void {
    this.#peers = undefined;
    this.#via = undefined;
  }

  receive(from: number, message: RelayRequest | RelayAnswer): void {
    this.#peers?.receive(from, message);
  }

  #send<T>(request: TableRequest, direct: () => Promise<T>): Promise<T> {
    if (this.#via === undefined) return this.#sendDirectly(request, direct);
    this.#tryTable();
    return this.#relay<T>(request).then((answer) => (answer ? answer.value : this.#sendDirectly(request, direct)));
  }

  /**
   * Resolves with undefined if the member has failed, which is then no longer used.
   * @throws TenureError if the table has throttled the request
   */
  async #relay<T>(request: TableRequest): Promise<{ value: T } | undefined> {
    const via = this.#via!;
    const { ok, value, throttled } = await this.#peers!.ask(via, request);
    if (ok) return { value: value as T };
    if (throttled) throw new TenureError('RequestFailed', throttled.message, { details: { name: throttled.name } });
    if (this.#via === via) this.#via = undefined;
    this.#search();
    return undefined;
  }

  #sendDirectly<T>(request: TableRequest, direct: () => Promise<T>): Promise<T> {
    const { clock, timings } = this.context;
    if (this.#peers === undefined) return direct();
    return new Promise<T>((resolve, reject) => {
      let isRelayed = false;
      const relay = () => {
        if (isRelayed) return;
        isRelayed = true;
        this.#relay<T>(request).then((answer) => {
          isRelayed = false;
          if (answer) succeed(answer.value);
        }, fail);
      };
      const stopWatch = every(clock, Math.ceil(PATIENCE * timings.leaseMs), () => {
        this.#overdue.add(relay);
        if (this.#via === undefined) this.#search();
        else relay();
      });
      const settling =
        <V>(settle: (value: V) => void) =>
        (value: V) => {
          stopWatch();
          this.#overdue.delete(relay);
          settle(value);
        };
      const succeed = settling<T>(resolve);
      const fail = settling<unknown>(reject);
      direct().then(
        (value) => {
          this.#successes += 1;
          if (this.#via === undefined) this.#isCutOff = false;
          succeed(value);
        },
        (error) => {
          if (isUnreachable(error) && error.details.name !== 'AbortError') this.#search();
          fail(error);
        },
      );
    });
  }

  /** Chooses the first member that reaches the table, unless this gateway does so itself meanwhile. */
  #search(): void {
    const { clock, timings } = this.context;
    const peers = this.#peers;
    const now = clock.now().mono;
    if (peers === undefined || this.#via !== undefined || now - this.#searchedAt < PATIENCE * timings.leaseMs) return;
    this.#searchedAt = now;
    const successes = this.#successes;
    const { others } = peers.links;
    for (let n = 0; n < Math.min(others.length, ASKED_AT_ONCE); n += 1) {
      const peer = others[this.#nextPeer++ % others.length]!;
      void peers.ask(peer, PROBE).then(({ ok }) => {
        if (!ok || peers !== this.#peers || this.#via !== undefined || successes !== this.#successes) return;
        this.#via = peer;
        this.#triesInARow = 0;
        for (const relay of this.#overdue) relay();
      });
    }
  }

  #tryTable(): void {
    const { clock, timings, snapshots } = this.context;
    const now = clock.now().mono;
    if (now - this.#triedAt < timings.leaseMs / TRIES_PER_LEASE) return;
    this.#triedAt = now;
    const onAnswer = () => {
      this.#triesInARow += 1;
      if (this.#triesInARow < TRIES_PER_LEASE) return;
      this.#via = undefined;
      this.#isCutOff = false;
    };
    snapshots.pointer().then(onAnswer, (error) => {
      if (isUnreachable(error)) this.#onCutOff(error);
      else if (isThrottled(error)) onAnswer();
      // No member may hide that the table is gone or replaced, or that this gateway is denied access.
      else this.#via = undefined;
    });
  }

  #onCutOff(cause: TenureError): void {
    const { clock, title, report } = this.context;
    const now = clock.now().mono;
    const via = this.#via;
    this.#triesInARow = 0;
    if (via === undefined) return;
    this.#isCutOff = true;
    if (now - this.#reportedAt < REPORT_EVERY_MS) return;
    this.#reportedAt = now;
    const message =
      `This gateway cannot reach the table of ${title}, and relays its requests through gateway ${via}. Its clients are still served, ` +
      `but only while another gateway reaches the table. Check this gateway's route to DynamoDB. ${cause.message}`;
    // With a `cause`, the CLI would print only that.
    report(new TenureError('RequestFailed', message, { details: { via } }));
  }
}

/** Another gateway has its own route and credentials. It would get any other error too. */
const isUnreachable = (error: unknown): error is TenureError => isTransient(error) && !isThrottled(error as unknown);
