/** Fails the log writes of the gateways that a directed scenario names by their positions. */
import { optional, required } from '../../../required-faults.js';
import type { FaultScript } from './gateway-simulation.js';

const failWrites: FaultScript = (what) => (what === 'put' ? { answers: false, breaksAfterMs: 20 } : undefined);

export class BlockedWrites {
  readonly #scripts = new Map<number, FaultScript>();

  add(position: number): void {
    this.#scripts.set(position, required(failWrites));
  }

  clear(): void {
    this.#scripts.clear();
  }

  /** The script to start a gateway with. @param otherwise decides the requests that are not blocked */
  scriptOf(position: number, otherwise?: FaultScript): FaultScript {
    const fallback = otherwise && required(otherwise);
    return optional((what) => this.#scripts.get(position)?.(what) ?? fallback?.(what));
  }
}
