/** A seeded pseudo-random generator (mulberry32), for simulations and tests. */
export class SeededRandom {
  #state: number;
  constructor(seed: number) {
    this.#state = seed >>> 0;
  }
  unit(): number {
    this.#state = (this.#state + 0x6d2b79f5) >>> 0;
    let t = this.#state;
    t = Math.imul(t ^ (t >>> 15), t | 1);
    t ^= t + Math.imul(t ^ (t >>> 7), t | 61);
    return ((t ^ (t >>> 14)) >>> 0) / 2 ** 32;
  }
  /**
   * Derives a second generator without advancing this one, so that a new feature does not change what existing seeds
   * draw.
   */
  fork(): SeededRandom {
    return new SeededRandom(this.#state ^ 0x5bd1e995);
  }
  between(min: number, max: number): number {
    return min + this.unit() * (max - min);
  }
  withProbability(probability: number): boolean {
    return this.unit() < probability;
  }
  pick<T>(from: readonly T[]): T {
    return from[Math.floor(this.unit() * from.length)]!;
  }
}
