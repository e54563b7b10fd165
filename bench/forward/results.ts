/** The results of the part `forward`. */

export const IN_FLIGHT = 16;
export const REQUESTS_PER_SECOND = 20;
export const PAUSE_MS = 15_000;

/** The CPU time for a request in µs, of all servers on its path. */
export type CpuRound = Readonly<Record<'plain' | 'leader' | 'proxied' | 'forwarded', number>>;

export interface FailureCount {
  readonly requests: number;
  /** Those with any outcome but a 200. */
  readonly failed: number;
  readonly slowestMs: number;
}

export interface ForwardResults {
  readonly cpu: readonly CpuRound[];
  readonly failures: Readonly<Record<'deployments' | 'kill' | 'pause', FailureCount>>;
}
