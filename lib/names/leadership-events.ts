/** The names of leadership events on EventBridge, shared by the publisher and the rules. */

/** The `source` of all of Tenure's events. */
export const EVENT_SOURCE = 'tenure';

/** The `detail-type` of each transition. */
export const LEADERSHIP_EVENTS = {
  elected: 'Leader Elected',
  resigned: 'Leader Resigned',
  expired: 'Leader Expired',
  revoked: 'Leader Revoked',
} as const;

export type Transition = keyof typeof LEADERSHIP_EVENTS;
export type LeadershipEventType = (typeof LEADERSHIP_EVENTS)[Transition];

/** The events after which there is no leader. They wake the heartbeaters. */
export const LEADERLESS_EVENTS: readonly LeadershipEventType[] = [
  'Leader Resigned',
  'Leader Expired',
  'Leader Revoked',
];

/**
 * The events that wake scheduled heartbeaters. Resignations are excluded: every scheduled run ends with one, which
 * would start the next run immediately, in an endless loop.
 */
export const LOSS_EVENTS: readonly LeadershipEventType[] = ['Leader Expired', 'Leader Revoked'];
