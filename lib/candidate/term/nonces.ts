/**
 * The write nonces of one term, by which a holder tells its own writes from those of a clone.
 *
 * Any nonce that a holder has sent since the one that it last saw may have landed, so its next write also accepts up to
 * 20 of them. If another has landed, the holder recognises it in the refusal, and its next write accepts it. The limit
 * can delay a heartbeat, but does not affect safety.
 *
 * Clones share their id and owner token. Random values are therefore drawn from the kernel at the moment of use, so
 * that the nonces tell them apart.
 *
 * - Clones of a leader: The second to renew finds a foreign nonce, ends its term as `cloned`, and campaigns under a new
 *   id. Until then both may lead.
 * - Clones of a standby: Only one starts work, even with an acquisition in flight. The other finds the fence at its own
 *   term with a foreign nonce.
 * - Clones of a challenger: The first to renew the handed-over term keeps it. The other finds a beat above 0 with a
 *   foreign nonce, and takes a new id.
 */
import type { WriteNonces } from '../../lease/store.js';

/** The limit on unconfirmed nonces in one condition. If another one has landed, the refusal reveals it. */
const MAX_IN_CONDITION = 20;
/** The limit on remembered nonces that were overwritten. A table that is restored during the term can show an old one. */
const MAX_SUPERSEDED = 200;

/**
 * The unconfirmed nonces that a condition accepts. In a long outage, the likeliest to have landed are the first, whose
 * reply was lost as the outage began, and the last.
 */
export function likelyNonces(unconfirmed: readonly string[]): readonly string[] {
  if (unconfirmed.length <= MAX_IN_CONDITION) return unconfirmed;
  return [...unconfirmed.slice(0, MAX_IN_CONDITION / 2), ...unconfirmed.slice(-MAX_IN_CONDITION / 2)];
}

export class Nonces {
  /** The nonce last seen in the record. */
  #seen: string | undefined;
  /**
   * The nonces of this term's writes, oldest first. Those after the one last seen may have landed, or may still, and
   * are never dropped. Their number is bounded by the tries that fit into one lease.
   */
  #sent: string[];

  /** @param sent the nonces of writes that this process has already sent for this term */
  constructor(seen: string | undefined, sent: readonly string[]) {
    this.#seen = seen;
    this.#sent = [...sent];
  }

  /** Records the nonce `next`, and returns it with the nonces that its write accepts in the record. */
  add(next: string): WriteNonces {
    const confirmed = this.#sent.lastIndexOf(this.#seen ?? '') + 1;
    const known = [this.#seen, ...likelyNonces(this.#sent.slice(confirmed))];
    this.#sent.splice(0, confirmed - MAX_SUPERSEDED);
    this.#sent.push(next);
    return { known, next };
  }

  /** Forgets the nonce of a write that was certainly not applied. */
  remove(nonce: string): void {
    this.#sent = this.#sent.filter((one) => one !== nonce);
  }

  /** Records the nonce that the record shows. */
  see(nonce: string | undefined): void {
    this.#seen = nonce;
  }

  /** A missing nonce means that an older release or an operator wrote the record, not a clone. */
  readonly isMine = (nonce: string | undefined): boolean =>
    nonce === undefined || nonce === this.#seen || this.#sent.includes(nonce);
}
