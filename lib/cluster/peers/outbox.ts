/** The datagrams of one registration: each is sealed, numbered, and believed once. What is not to be believed is counted and dropped. */
import type { Message, PeerKey } from './message.js';
import { open, seal } from './wire.js';

/** The numbers of dropped datagrams, by reason. */
export interface DroppedDatagrams {
  /** Not in this version's format. */
  readonly malformed: number;
  /** Addressed to another process, or not signed with this cluster's secret. */
  readonly foreign: number;
  /** Duplicated, or overtaken by a later datagram from the same sender. */
  readonly repeated: number;
}

/** For how many senders the last sequence number is remembered. It exceeds the size of any cluster. */
const MOST_SENDERS = 4_096;

export class Mail {
  #number = 0;
  readonly #heard = new Map<PeerKey, number>();

  /**
   * @param secret known only to the members of this cluster
   * @param dropped counters, incremented in place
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

  /** Undefined if the datagram is dropped. */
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
    this.#heard.delete(from); // moves the sender to the end of the LRU order
    this.#heard.set(from, number);
    if (this.#heard.size > MOST_SENDERS) this.#heard.delete(this.#heard.keys().next().value!);
    return { from, message };
  }
}
