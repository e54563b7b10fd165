export const ORDERS = ['priority', 'seniority', 'ring'] as const;
/** The order in which standbys succeed the leader. */
export type Order = (typeof ORDERS)[number];
