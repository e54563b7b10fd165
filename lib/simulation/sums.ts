/** The counters of a run, at zero. Apart from `seeds.ts`, so that the command line can add them up without loading the simulator. */
export const noSums = () => ({ seeds: 0, elections: 0, relays: 0, simulatedMs: 0, events: 0, refusedStamps: 0 });
