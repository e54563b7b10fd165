/** Cuts what a socket receives into packets: each has its length in four bytes before it. */

/** A length that no packet has. Those of {@link PacketSplitter} end there. */
export class BadLength extends Error {
  override readonly name = 'BadLength';
  readonly length: number;

  constructor(length: number, most: number) {
    super(`expected a packet of 1 to ${most} bytes, found one of ${length}`);
    this.length = length;
  }
}

/** So much room a packet gets before any of it has come. */
const FIRST_BYTES = 1_024;

export class PacketSplitter {
  readonly #most: number;
  #isLength = true;
  /** How long the present part is: a length, or a packet. */
  #wanted = 4;
  #part = Buffer.allocUnsafe(4);
  #filled = 0;

  /** @param most bytes that a packet may have */
  constructor(most: number) {
    this.#most = most;
  }

  /**
   * The packets that are complete with this chunk.
   * @throws BadLength
   */
  *split(chunk: Buffer): Generator<Buffer> {
    for (let at = 0; at < chunk.length; ) {
      const taken = chunk.copy(this.#part, this.#filled, at);
      at += taken;
      this.#filled += taken;
      if (this.#filled < this.#part.length) return;
      if (this.#filled < this.#wanted) {
        this.#part = Buffer.concat([this.#part], Math.min(this.#wanted, 2 * this.#filled));
        continue;
      }
      const done = this.#part;
      const length = this.#isLength ? done.readInt32BE() : 4;
      if (length < 1 || length > this.#most) throw new BadLength(length, this.#most);
      this.#wanted = length;
      // A client may say a length and send nothing more: room is made for what has come.
      this.#part = Buffer.allocUnsafe(Math.min(length, Math.max(FIRST_BYTES, chunk.length - at)));
      this.#filled = 0;
      this.#isLength = !this.#isLength;
      if (this.#isLength) yield done;
    }
  }
}
