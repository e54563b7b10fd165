/**
 * Limits the reads that notifications cause. They are not authenticated, so a sender whose last one has not come true
 * must wait. A true one costs its sender nothing, and one sender's false ones do not delay another's.
 *
 * Notifications of a slot that does not exist cause at most 4 table reads a second for each member's address, and 4 for
 * all other addresses together.
 */
import type { Clock } from '../../../base/clock.js';
import type { ReplicatedState } from '../state/replicated-state.js';

/** False notifications cause one read in this time, for each member's address and for all other addresses together. */
const HOLD_MS = 250;
const STRANGERS = '';

interface Sender {
  /** The slot for which the last read was started, and when. */
  claimed: number;
  claimedAt: number;
  /** The highest slot that it has named since. */
  held: number;
  cancelTimer?: (() => void) | undefined;
}

export class Notifications {
  readonly #senders = new Map<string, Sender>();

  /** @param read starts a read of the log */
  constructor(
    private readonly clock: Clock,
    private readonly replicated: Pick<ReplicatedState, 'slot' | 'gateways'>,
    private readonly read: () => void,
  ) {}

  /** @param from the address of the datagram */
  receive(slot: number, from = STRANGERS): void {
    const isMember = [...this.replicated.gateways.values()].some(({ pokedAt }) => pokedAt === from);
    const address = isMember ? from : STRANGERS;
    const sender = this.#senders.get(address) ?? { claimed: 0, claimedAt: 0, held: 0 };
    sender.held = Math.max(sender.held, slot);
    this.#senders.set(address, sender);
    this.#release(address, sender);
  }

  /** Call it after each read, which may have shown that a notification was true. */
  onRead(): void {
    for (const [address, sender] of this.#senders) this.#release(address, sender);
  }

  #release(address: string, sender: Sender): void {
    const { slot } = this.replicated;
    const now = this.clock.now().mono;
    const waitMs = sender.claimed > slot ? sender.claimedAt + HOLD_MS - now : 0;
    if (waitMs > 0) {
      if (sender.held <= slot) return;
      sender.cancelTimer ??= this.clock.after(Math.ceil(waitMs), () => {
        sender.cancelTimer = undefined;
        this.#release(address, sender);
      });
      return;
    }
    sender.cancelTimer?.();
    if (sender.held <= slot) return void this.#senders.delete(address);
    this.#senders.set(address, { claimed: sender.held, claimedAt: now, held: 0 });
    this.read();
  }
}
