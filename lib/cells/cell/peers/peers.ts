/**
 * One gateway's part in forwarding, as a follower and as a writer. Forwarding only saves writes: the log accepts each
 * batch once and in order, however often, late or by whom it is put.
 */
import { sleep } from '../../../base/clock.js';
import { show, TenureError } from '../../../base/errors.js';
import type { ReadonlyLatch } from '../../../base/latch.js';
import { WakeUp } from '../../../base/wake-up.js';
import type { Slot } from '../../../log/store.js';
import type { CellContext } from '../context.js';
import type { MachineTypes } from '../machine.js';
import type { Entry, SlotBody } from '../state/batch.js';
import type { Replica } from '../state/replica.js';
import { Followers } from './followers.js';
import { Forwarder } from './forwarder.js';
import { Links } from './links.js';
import { Polling } from './polling.js';
import type { Relay } from './relay.js';

const CHECKS_PER_LEASE = 30;

/** The gateway's write path, as forwarding needs it. */
interface Writer {
  readonly gateway: number;
  submit(entry: Entry<never>, callback: () => void): void;
  wake(): void;
}

export class Peers<M extends MachineTypes> {
  /** Both are undefined until this gateway is a member of a cell that shares slots. */
  forwarder: Forwarder | undefined;
  followers: Followers<M['command']> | undefined;
  #links: Links | undefined;
  #announcedAt = Number.NEGATIVE_INFINITY;
  /** Slots from a writer. They are applied in the loop, where a failure reloads the state. */
  readonly #inbox: Slot[] = [];
  readonly #received = new WakeUp();
  readonly #polling: Polling;

  constructor(
    private readonly context: CellContext<M>,
    private readonly replica: Replica<M>,
    private readonly writer: () => Writer,
    private readonly relay?: Relay,
  ) {
    this.#polling = new Polling(context.clock, context.timings.leaseMs, replica.replicated);
  }

  /** For how long after a read of the log this gateway needs no poll. */
  get pollPauseMs(): number {
    // A gateway that relays tries the table, and shows that it still relays, only with its requests.
    if (!this.context.timings.skipsPolls || !this.replica.hasLease() || this.relay?.isDirect === false) return 0;
    const { gateway } = this.writer();
    return this.#polling.pauseMs(gateway, this.forwarder?.writer ?? gateway);
  }

  /** Handles a frame from the network. Returns false, and ignores it, unless a member sent it and it is new. */
  receive(frame: Buffer): boolean {
    const received = this.#links?.open<M['command']>(frame);
    if (received?.message === undefined) return received !== undefined;
    const { from, message } = received;
    if ('relay' in message || 'relayed' in message) this.relay?.receive(from, message);
    else if ('slots' in message) {
      this.forwarder!.onUpdate(from, message);
      this.#inbox.push(...message.slots);
      this.#received.set();
    } else {
      this.followers!.onRequest(from, message);
      this.writer().wake();
    }
    return true;
  }

  /** Called when the connection to this address has failed. */
  onUnreachable(address: string): void {
    for (const [id, { pokedAt }] of this.replica.replicated.gateways) {
      if (pokedAt !== address) continue;
      this.#links?.onClosed(id);
      this.forwarder?.doubt(id);
    }
    this.writer().wake();
  }

  /** Called after every applied slot. */
  onSlot(slot: Slot, body: SlotBody<M['command']>): void {
    this.#polling.onSlot(body);
    this.followers?.onSlot(slot, body);
    if (this.#links !== undefined && this.#links.me !== this.writer().gateway) this.reset();
    // Without delay, so that a new gateway announces its key before its clients' first writes.
    if (this.#links === undefined) this.#check();
  }

  /** Called when this gateway has left or was evicted. Its next membership has a new key. */
  reset(): void {
    this.followers?.close();
    this.relay?.disconnect();
    this.#links = this.forwarder = this.followers = undefined;
    this.#announcedAt = Number.NEGATIVE_INFINITY;
  }

  async run(stop: ReadonlyLatch): Promise<void> {
    const { clock, timings, transport } = this.context;
    if (transport === undefined) return;
    for (let checkAt = 0; !stop.isSet;) {
      for (const slot of this.#inbox.splice(0)) {
        if (slot.slot > this.replica.replicated.slot + 1) this.replica.notify();
        else this.replica.applyIfNext(slot);
      }
      const now = clock.now().mono;
      if (now >= checkAt) {
        checkAt = now + timings.leaseMs / CHECKS_PER_LEASE;
        this.#check();
      }
      // Last, so that the batch is not sent elsewhere if these slots contain it.
      this.writer().wake();
      this.#received.clear();
      await sleep(clock, Math.ceil(checkAt - now), stop, this.#received);
    }
  }

  #reportUnreachable(gateway: number): void {
    const { title, notifier, report } = this.context;
    const address = this.replica.replicated.gateways.get(gateway)?.pokedAt;
    const message =
      `This gateway cannot forward its writes to gateway ${gateway} of ${title} at ${show(address)}, which is running but does not answer. ` +
      'Clients are still served, but writes are slower and cost more. Check that firewalls and security groups allow TCP and UDP in both ' +
      `directions between that address and this gateway's, ${show(notifier?.address)}, and that --peer-host and --peer-address are right.`;
    report(new TenureError('PeersFailed', message, { details: { gateway, address } }));
  }

  /** Announces this gateway's key once the cell shares slots, and probes possible writers. */
  #check(): void {
    const { clock, timings, transport } = this.context;
    const { replicated } = this.replica;
    const writer = this.writer();
    const member = replicated.gateways.get(writer.gateway);
    if (transport === undefined || member === undefined || !replicated.sharesSlots) return;
    if (this.#links === undefined) {
      this.#links = new Links(writer.gateway, replicated.gateways, transport);
      this.forwarder = new Forwarder(clock, timings.leaseMs, replicated, this.#links, (id) =>
        this.#reportUnreachable(id),
      );
      this.followers = new Followers(clock, timings.leaseMs, replicated, this.#links);
      this.relay?.connect(this.#links, this.replica.hasLease);
    }
    const now = clock.now().mono;
    if (member.key !== undefined) this.forwarder!.probe();
    else if (now - this.#announcedAt > timings.leaseMs) {
      this.#announcedAt = now; // repeated, because queued entries are dropped when the lease lapses
      writer.submit({ do: 'announce', key: this.#links.publicKey }, () => {});
    }
    this.followers!.prune();
    this.#links.prune();
  }
}
