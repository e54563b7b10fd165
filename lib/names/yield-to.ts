export const YIELD_TO = ['operator', 'priority'] as const;
/** The challengers that a leader yields to: only operators, or also candidates of higher priority. */
export type YieldTo = (typeof YIELD_TO)[number];
