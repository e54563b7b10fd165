/** The EventBridge `detail-type` of each cluster event. */
export const CLUSTER_EVENTS = {
  joined: 'Member Joined',
  left: 'Member Left',
  brake: 'Brake On',
} as const;

export type ClusterEventType = (typeof CLUSTER_EVENTS)[keyof typeof CLUSTER_EVENTS];
