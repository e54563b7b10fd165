/**
 * Connects a member to the leader of one role, which is the registrar or a pool's assigner. It uses the wake-up datagrams
 * of that role's election:
 *
 * - A member that has written something for the leader wakes it. The leader's address is the value of its lease, which
 *   standbys read anyway.
 * - The leader wakes the others after it has written. Their addresses are in the members' items, which it reads anyway.
 *
 * Such a datagram has term 0, which no standby takes for a release. It only ends a sleep, so a lost, repeated or forged
 * one decides nothing.
 */
import { isDeepStrictEqual } from 'node:util';
import { show, TenureError } from '../../base/errors.js';
import { anySet, type ReadonlyLatch } from '../../base/latch.js';
import { bindAdvice } from '../../base/udp.js';
import type { Hint, WakeTarget } from '../../candidate/hint.js';
import type { GivenEffects } from '../../election/context.js';
import { Election } from '../../election/election.js';
import type { ElectionOptions, WakeOptions } from '../../election/options.js';
import { type Datagrams, UdpDatagrams } from '../../election/wake/datagrams.js';
import { electionKeys } from '../../lease/key.js';
import type { ClusterContext } from './context.js';
import type { MemberEntry } from './member.js';
import type { WakeUps } from './wake-ups.js';

/** The options of `Cluster.join` that make failovers quick. */
export interface ChannelOptions {
  readonly guardian: boolean;
  readonly wake: WakeOptions | undefined;
}

/** Without `wake`, it sends and receives nothing. */
export class Channel {
  /** Resolves when {@link address} is known, or when there will be none. */
  readonly opened: Promise<void>;
  /** The leader; or the other members, if this process has led since it last saw another leader. */
  targets: readonly WakeTarget[] = [];
  /** The version that the last datagram has announced. It may be false. */
  announced = 0;
  readonly #datagrams: Datagrams | undefined;
  /** This member's candidate, while it leads. */
  #leading: Election | undefined;
  /** The monotonic time at which this member last had news for the leader. */
  #newsAt = Number.NEGATIVE_INFINITY;

  /**
   * @param name the name of the role's election
   * @param onTargets called when {@link targets} have changed
   */
  constructor(
    private readonly context: ClusterContext,
    private readonly options: ChannelOptions,
    private readonly name: string,
    readonly wakeUps: WakeUps,
    private readonly onTargets: () => void,
  ) {
    this.#datagrams = this.#newDatagrams();
    this.opened = new Promise((opened) => {
      if (this.#datagrams === undefined) return opened();
      const failed = (cause: Error) => {
        this.#reportBindFailure(cause);
        opened();
      };
      this.#datagrams.listen((hint) => this.#onHint(hint), opened, failed);
    });
  }

  /** Undefined unless this process listens. */
  get address(): string | undefined {
    return this.#datagrams?.address;
  }

  /** Creates this member's candidate for the role. */
  election(options: Omit<ElectionOptions, 'name'>, effects: GivenEffects): Election {
    const { name, context, address } = this;
    const { guardian, wake } = this.options;
    const election = new Election(
      { ...options, name, guardian, ...(address && { wake, value: address }) },
      {
        ...effects,
        isAmongMembers: true,
        ...(address && { datagrams: this.#newDatagrams()! }),
        ...(guardian && context.guardianAt && { guardian: context.guardianAt(electionKeys(name)) }),
      },
    );
    election.on('error', (error) => {
      if (error.code !== 'GuardianFailed') context.emitter.emit('error', error); // the registration reports that
    });
    if (address === undefined) return election;
    election.on('state', ({ state }) => {
      if (state === 'leading') this.#leading = election;
      else if (this.#leading === election) this.#leading = undefined;
    });
    election.on('office', (status) => {
      if (status.holder !== election.id) this.#seeLeader(status);
    });
    return election;
  }

  /** For a member that does not campaign. Reads the leader's address now and after each wake-up, until `stop` is set. */
  async followLeader(stop: ReadonlyLatch): Promise<void> {
    const lease = this.context.leaseAt(electionKeys(this.name));
    while (this.address !== undefined && !stop.isSet) {
      const woken = this.wakeUps.next;
      // Without the address, the leader finds this member's changes at its next poll.
      const record = await lease.read().catch(() => undefined);
      if (record !== undefined) this.#seeLeader(record);
      await anySet(woken, stop);
    }
  }

  /**
   * For the leader, after each read.
   * @param others the members that depend on it, and may succeed it
   */
  setOthers(others: readonly MemberEntry[]): void {
    if (this.#leading === undefined) return;
    const listening = targetsOf(others);
    this.#leading.internals.setStandbys(listening, listening.length === others.length);
    this.#setTargets(listening);
  }

  /** Call it after a write that the leader must see. */
  wakeLeader(): void {
    if (this.#datagrams === undefined) return;
    this.#newsAt = this.context.clock.now().mono;
    if (this.#leading === undefined) this.#send(this.targets, 0);
    else this.wakeUps.wake();
  }

  /**
   * For the leader, after a write.
   * @param version the slot or the revision that it has written
   */
  wakeOthers(version: number, others: readonly MemberEntry[]): void {
    if (this.#datagrams === undefined) return;
    this.#send(targetsOf(others), version);
    this.wakeUps.wake();
  }

  /** Stops listening. Sending still works. */
  close(): void {
    this.#datagrams?.close();
  }

  #onHint({ term, beat }: Hint): void {
    if (term !== 0) return; // it is about the election itself
    if (beat > 0) this.announced = beat;
    this.wakeUps.wake();
  }

  #seeLeader({ holder, value }: { readonly holder?: string | undefined; readonly value?: unknown }): void {
    if (holder === undefined) return;
    const { clock, pollMs } = this.context;
    const isNew = this.#setTargets(typeof value === 'string' ? [{ id: holder, wakeAt: value }] : []);
    // Recent news has gone to its predecessor, or to nobody. It has polled for anything older.
    if (isNew && clock.now().mono - this.#newsAt < pollMs) this.#send(this.targets, 0);
  }

  /** Returns whether they have changed. */
  #setTargets(targets: readonly WakeTarget[]): boolean {
    if (isDeepStrictEqual(targets, this.targets)) return false;
    this.targets = targets;
    this.onTargets();
    return true;
  }

  #send(to: readonly WakeTarget[], version: number): void {
    const addresses = to.map(({ wakeAt }) => wakeAt);
    this.#datagrams?.send({ election: this.name, term: 0, beat: version }, addresses);
  }

  /** All of them share one socket. */
  #newDatagrams(): Datagrams | undefined {
    const { wake } = this.options;
    return wake && (this.context.datagramsOf?.(this.name) ?? new UdpDatagrams(this.name, wake));
  }

  #reportBindFailure(cause: Error): void {
    const { name, emitter } = this.context;
    const message =
      `A member of cluster ${show(name)} cannot listen for wake datagrams: ${cause.message}. It falls back to polling. ` +
      bindAdvice('wake');
    emitter.emit('error', new TenureError('WakeFailed', message, { cause }));
  }
}

const targetsOf = (members: readonly MemberEntry[]): WakeTarget[] =>
  members.flatMap(({ id, wakeAt }) => (wakeAt === undefined ? [] : [{ id, wakeAt }]));
