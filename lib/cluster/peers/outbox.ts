/** The datagrams of one registration: each is sealed, numbered, and believed once. What is not to be believed is counted and dropped. */
import type { Message, PeerKey } from './message.js';
import { open, seal } from './wire.js';

/** How many datagrams were dropped, and why. */
export interface DroppedDatagrams {
  /** Not a datagram of this version. */
  readonly malformed: number;
  /** For another process, or without the secret of this cluster. */
  readonly foreign: number;
  /** Seen before, or overtaken by a later one of the same sender. */
  readonly repeated: number;
}

/** Of so many senders the last number is known. It is more than a cluster has members. */
const MOST_SENDERS = 4_096;

export class Mail {
  #number = 0;
  readonly #heard = new Map<PeerKey, number>();

  /**
   * @param secret known to the members of this cluster alone
   * @param dropped is counted up
   */
  constructor(
    readonly me: PeerKey,
    private readonly secret: string,
    private readonly dropped: { -readonly [why in keyof DroppedDatagrams]: number },
  ) {}

  seal(to: PeerKey, message: Message): Buffer {
    this.#number += 1;
    return seal(this.secret, { to, from: this.me, number: this.#number, message });
  }

  /** Undefined for what is dropped. */
  open(bytes: Buffer): { readonly from: PeerKey; readonly message: Message } | undefined {
    const envelope = open(this.secret, this.me, bytes);
    if (typeof envelope === 'string') {
      this.dropped[envelope] += 1;
      return undefined;
    }
    const { from, number, message } = envelope;
    if (number <= (this.#heard.get(from) ?? 0)) {
      this.dropped.repeated += 1;
      return undefined;
    }
    this.#heard.delete(from); // the one that was heard last is at the end
    this.#heard.set(from, number);
    if (this.#heard.size > MOST_SENDERS) this.#heard.delete(this.#heard.keys().next().value!);
    return { from, message };
  }
}
