/** Counts packets, and how long requests took: of one connection, or of all. */
export class Traffic {
  received = 0;
  sent = 0;
  answers = 0;
  /** Of all answers together. */
  totalMs = 0;
  #leastMs = 0;
  #mostMs = 0;

  answered(tookMs: number): void {
    this.#leastMs = this.answers === 0 ? tookMs : Math.min(this.#leastMs, tookMs);
    this.#mostMs = Math.max(this.#mostMs, tookMs);
    this.totalMs += tookMs;
    this.answers++;
  }

  /** Of the answers, in ms. */
  get latency(): { readonly least: number; readonly mean: number; readonly most: number } {
    return { least: this.#leastMs, mean: this.totalMs / Math.max(1, this.answers), most: this.#mostMs };
  }
}
