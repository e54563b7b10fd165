/** The default lease of a job. */
export const LEASE_MS = 30_000;
export const BLOCK_MS = 40_000;
/** How long the Python function works. */
export const FUNCTION_MS = 5_000;
