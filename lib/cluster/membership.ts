/** The membership of this process, from `join` to `leave`: it outlives its registrations, of which each is a lease. */

import { sleep } from '../base/clock.js';
import { isTenureError, show, TenureError } from '../base/errors.js';
import { anySet, Latch } from '../base/latch.js';
import { bad, checkFlag, checkKeys } from '../base/option-checks.js';
import { retry } from '../base/retry.js';
import { itemBytes, toItem } from '../dynamo/item.js';
import { checkId, ownId } from '../election/candidate-id.js';
import { fargateId } from '../election/environment.js';
import type { WakeOptions } from '../election/options.js';
import { resolveWake } from '../election/options.js';
import { copyValue, hasReservedKey } from '../lease/value.js';
import type { ClusterContext } from './context.js';
import { type GivenDetails, isTexts, type MemberDetails } from './member.js';
import type { Peers, PeersReport } from './peers/peers.js';
import type { Registered, Registration } from './registration.js';

/** What a member says of itself, and how it joins. All of it is optional. */
export interface JoinOptions extends GivenDetails {
  /**
   * The name of this process, 1 to 64 bytes. Default: host name, process id and four random bytes; on Fargate the id of the task and
   * four random bytes. If two processes use one name,
   * the one that joined last stays, and the membership of the other ends with `IdTaken`.
   */
  readonly id?: string | undefined;
  /**
   * Whether this process may become the registrar. Default `true`. At least one member must; in a cluster of more than 20, let only
   * three to five: each of them reads the registrar's record every 3 s.
   */
  readonly registrar?: boolean | undefined;
  /**
   * Finds out within seconds which members do not answer: each pings others by UDP, at random. `discover()` then leaves them out; their
   * leases and lanes stay as they are. For 50 members and more, with long leases, in one network. `port` (default: a free one, for members
   * of one machine), `host` and `advertise` are as in `ElectionOptions.wake`. Default: no peers.
   */
  readonly peers?: WakeOptions | undefined;
  /** Ends the joining, not the membership. Default: it tries until the cluster is closed. */
  readonly signal?: AbortSignal | undefined;
}

const MAX_ID_BYTES = 64;
/** A member's item has this twice, as it is and as it was logged, and a heartbeat must cost one write unit. */
const MAX_DETAILS_BYTES = 256;

/** The options of a `join`, complete and checked. */
export interface Joining {
  readonly id: string;
  readonly details: MemberDetails;
  readonly registrar: boolean;
  readonly peers: WakeOptions | undefined;
}

/** @throws TenureError `BadOption` or `RecordTooLarge` */
export function resolveJoining(options: JoinOptions): Joining {
  checkKeys('join()', options, ['id', 'status', 'address', 'zone', 'metadata', 'registrar', 'peers', 'signal']);
  const { id, registrar = true, peers, signal, ...details } = options;
  if (signal !== undefined && !(signal instanceof AbortSignal)) throw bad('`signal`', 'an AbortSignal', signal);
  const name = id === undefined ? (fargateId(process.env) ?? ownId().slice(-MAX_ID_BYTES)) : checkId('id', id);
  if (Buffer.byteLength(name) > MAX_ID_BYTES) throw bad('`id`', `a text of at most ${MAX_ID_BYTES} bytes`, id);
  return {
    id: name,
    details: checkDetails(details),
    registrar: checkFlag('registrar', registrar),
    peers: resolveWake('peers', peers),
  };
}

/** @throws TenureError `BadOption` or `RecordTooLarge` */
export function checkDetails(given: GivenDetails & Pick<MemberDetails, 'peersAt'>): MemberDetails {
  const { status = 'up', address, zone, metadata = {}, peersAt } = given;
  if (!['starting', 'up', 'draining'].includes(status)) throw bad('`status`', 'starting, up or draining', status);
  for (const [name, text] of Object.entries({ address, zone })) {
    if (text !== undefined && (typeof text !== 'string' || text === '')) throw bad(`\`${name}\``, 'a text', text);
  }
  if (!isTexts(metadata)) throw bad('`metadata`', 'an object of texts', metadata);
  if (hasReservedKey(metadata)) throw bad('`metadata`', 'without the keys `__proto__` and `constructor`', metadata);
  const details = { status, ...(address && { address }), ...(zone && { zone }), metadata, ...(peersAt && { peersAt }) };
  const bytes = itemBytes(toItem(details));
  if (bytes <= MAX_DETAILS_BYTES) return copyValue(details) as MemberDetails;
  throw new TenureError(
    'RecordTooLarge',
    `Status, address, zone and metadata take ${bytes} bytes, and at most ${MAX_DETAILS_BYTES} fit: every heartbeat rewrites ` +
      'them. Shorten them, or keep the rest in an item of its own.',
    { details: { bytes, most: MAX_DETAILS_BYTES } },
  );
}

/**
 * What a process holds while it is a member. If its lease runs out, as in a long outage of the table, it joins again by itself, as a
 * new incarnation. Made by `Cluster.join`.
 */
export class Membership implements AsyncDisposable {
  /** The name under which it joined. */
  readonly id: string;
  /** Aborts when the membership is over for good: it has left, or another process joined under its id (`IdTaken` in `reason`). */
  readonly signal: AbortSignal;
  readonly #over = new AbortController();
  readonly #stop = new Latch();
  #isTaken = false;
  #registered: Registered;
  readonly #keeping: Promise<void>;
  #leaving: Promise<void> | undefined;

  /** @internal Made by `Cluster.join` alone. */
  constructor(
    private readonly context: ClusterContext,
    private readonly registration: Registration,
    registered: Registered,
    private readonly among: Peers | undefined,
    private readonly left: () => Promise<void>,
  ) {
    this.id = registration.id;
    this.signal = this.#over.signal;
    this.#registered = registered;
    among?.join(registered.incarnation);
    this.#keeping = this.#keep();
  }

  /** @internal */
  get clusterName(): string {
    return this.context.name;
  }

  /** Drawn for each registration, and never used again: it tells this one from an earlier one under the same id. */
  get incarnation(): string {
    return this.#registered.incarnation;
  }

  /** What this member has found out about the others by itself; undefined if it has not joined with `peers`. */
  get peers(): PeersReport | undefined {
    return this.among?.report();
  }

  /** For how long this process is surely still a member without another heartbeat, in ms; 0 while it has to join again. */
  remainingMs(): number {
    return this.#registered.leadership.remainingMs();
  }

  /**
   * Passes while this process holds its lease, by its own clocks.
   * @throws TenureError `MembershipLost`, or `IdTaken`
   */
  assertHeld(): void {
    if (this.remainingMs() <= 0) throw this.#lostError();
  }

  /**
   * Changes what the member says of itself; what is left out stays as it is. Resolves once the table has it. Watchers see it within
   * two polls.
   *
   * @param details any of `status`, `address`, `zone`, `metadata`
   * @throws TenureError `BadOption` or `RecordTooLarge`; `MembershipLost` or `IdTaken` if the membership ends first
   * @example await me.set({ status: 'draining' });
   */
  async set(details: GivenDetails): Promise<void> {
    checkKeys('set()', details, ['status', 'address', 'zone', 'metadata']);
    const { registration, context } = this;
    const before = registration.details;
    const given = Object.fromEntries(Object.entries(details).filter(([, value]) => value !== undefined));
    const next = checkDetails({ ...before, ...given });
    registration.details = next; // if it has to join again, it does so with this
    while (!this.#stop.isSet) {
      const { leadership, incarnation } = this.#registered;
      try {
        return await leadership.proclaim(registration.details); // with what later calls have set meanwhile
      } catch (error) {
        if (!isTenureError(error, 'LeadershipLost')) {
          if (registration.details === next) registration.details = before;
          throw error;
        }
      }
      while (this.incarnation === incarnation && !this.#stop.isSet) {
        await sleep(context.clock, context.pollMs, this.#stop);
      }
    }
    throw this.#lostError();
  }

  /** Leaves at once: the others need not wait until its lease has run out. Idempotent; never throws. */
  leave(): Promise<void> {
    this.#leaving ??= this.#leave('has left');
    return this.#leaving;
  }

  /** The same as {@link leave}, for `await using`. */
  [Symbol.asyncDispose](): Promise<void> {
    return this.leave();
  }

  async #leave(how?: string): Promise<void> {
    this.#stop.set();
    this.#over.abort(this.#lostError(how));
    this.among?.close();
    await Promise.all([this.#registered.leadership.resign(), this.left()]);
    await this.#keeping; // a registration that was under way is given back
  }

  /** Joins again whenever a registration has ended, until it leaves, or another process has its id. */
  async #keep(): Promise<void> {
    while (!this.#stop.isSet) {
      const { leadership, over } = this.#registered;
      await anySet(leadership.signal, this.#stop);
      if (this.#stop.isSet) return;
      this.#isTaken = over() === 'revoked';
      if (!this.#isTaken) {
        this.context.emitter.emit('error', this.#lostError('joins again, because its lease has run out'));
        await leadership.resign();
        const next = await this.#again();
        this.#registered = next ?? this.#registered;
        if (this.#stop.isSet) await next?.leadership.resign();
        else if (next !== undefined) this.among?.join(next.incarnation);
      }
      if (this.#isTaken) this.#leaving ??= this.#leave();
    }
  }

  /** Undefined if it leaves meanwhile, or if another process has its id: as a rule the one that replaced it while it stood still. */
  #again(): Promise<Registered | undefined> {
    const { timings, emitter } = this.context;
    const register = async () => {
      this.#isTaken = await this.registration.isTaken(this.#stop);
      return this.#isTaken ? undefined : await this.registration.register(this.#stop);
    };
    return retry(this.context, register, {
      maxDelayMs: timings.renewMs,
      stop: this.#stop,
      shouldRetry(error) {
        emitter.emit('error', error as TenureError);
        return true; // even after a permanent error: an operator may fix its cause
      },
    });
  }

  #lostError(how = 'holds no lease at present, and joins again by itself'): TenureError {
    const member = `Member ${show(this.id)} of cluster ${show(this.context.name)}`;
    if (!this.#isTaken) return new TenureError('MembershipLost', `${member} ${how}.`);
    const message = `${member} has ended: another process joined under the same id. Give each process an id of its own.`;
    return new TenureError('IdTaken', message);
  }
}
