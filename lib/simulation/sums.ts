/** A run's counters, at zero. Separate from `seeds.ts`, so that the CLI can sum them without loading the simulator. */
export const noSums = () => ({ seeds: 0, elections: 0, relays: 0, simulatedMs: 0, events: 0, refusedStamps: 0 });
