/**
 * The channels of one membership, and the guardians of its registrations. After a guardian has released the member, it
 * wakes everybody whom the channels know: the leaders, and the members that this process has led.
 */
import type { Emitter } from '../../candidate/events.js';
import { type Guardian, ReleaseSigner } from '../../election/guardian/guardian.js';
import type { WakeOptions } from '../../election/options.js';
import type { LeaseKeys } from '../../lease/key.js';
import { Channel, type ChannelOptions } from './channel.js';
import { type ClusterContext, registrarOf } from './context.js';
import { WakeUps } from './wake-ups.js';

export class Channels {
  readonly registrar: Channel;
  readonly #channels = new Map<string, Channel>();
  readonly #guardians = new Set<Guardian>();
  #options: ChannelOptions;
  /** Resolves when the guardians of ended registrations have closed. */
  #unguarded: Promise<unknown> | undefined;

  constructor(
    private readonly context: ClusterContext,
    options: ChannelOptions,
  ) {
    this.#options = options;
    this.registrar = this.#open(registrarOf(context.name), context.wakeUps);
  }

  /** The member's option `wake`; undefined if it does not listen. */
  get wake(): WakeOptions | undefined {
    return this.#options.wake;
  }

  /** Waits for the socket. If it cannot be bound, no other channel tries again. */
  async open(): Promise<void> {
    await this.registrar.opened;
    if (this.registrar.address === undefined) this.#options = { ...this.#options, wake: undefined };
  }

  /** The channel of the role that this election fills. */
  of(election: string): Channel {
    return this.#channels.get(election) ?? this.#open(election, new WakeUps(this.context.clock));
  }

  /** Starts the guardian of one registration. Undefined without the option. */
  guard(member: LeaseKeys, emitter: Emitter): Guardian | undefined {
    if (!this.#options.guardian) return undefined;
    const { name, tableName, timings, clientHandle, guardianAt } = this.context;
    const target = { election: registrarOf(name), member, tableName, leaseMs: timings.leaseMs, emitter };
    const guardian = guardianAt?.(member) ?? new ReleaseSigner({ ...target, client: clientHandle?.sdk });
    guardian.start();
    this.#guardians.add(guardian);
    this.#regroup();
    return guardian;
  }

  /** Call it when the guardian's registration has ended. */
  unguard(guardian: Guardian | undefined): void {
    if (guardian !== undefined && this.#guardians.delete(guardian))
      this.#unguarded = Promise.all([this.#unguarded, guardian.close()]).then(() => {});
  }

  /** Stops listening, and ends the guardians. */
  async close(): Promise<void> {
    this.#options = { guardian: false, wake: undefined };
    for (const channel of this.#channels.values()) channel.close();
    for (const guardian of this.#guardians) this.unguard(guardian);
    await this.#unguarded;
  }

  #open(election: string, wakeUps: WakeUps): Channel {
    const channel = new Channel(this.context, this.#options, election, wakeUps, () => this.#regroup());
    this.#channels.set(election, channel);
    return channel;
  }

  #regroup(): void {
    const all = [...this.#channels.values()].flatMap(({ targets }) => targets);
    const byAddress = new Map(all.map((target) => [target.wakeAt, target]));
    for (const guardian of this.#guardians) guardian.regroup([...byAddress.values()]);
  }
}
