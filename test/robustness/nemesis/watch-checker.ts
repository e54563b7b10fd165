/** Checks the watch events that clients received for one shared node, using only the order of packets. */

/** One packet that a client received. */
export type Received =
  | { readonly is: 'event' }
  /** The session has ended, and its watch with it. */
  | { readonly is: 'expiry' }
  /** Any other reply. It shows the state after `zxid`. */
  | { readonly is: 'answer'; readonly zxid: number }
  /** The reply to a write of the node, or to a read that sets a watch. `mzxid` is the node's last change. */
  | { readonly is: 'change' | 'watch'; readonly zxid: number; readonly mzxid: number };

export interface Watcher {
  readonly name: string;
  /** In order, over all its connections. */
  readonly received: readonly Received[];
}

/** A watch fires once, only for a change, and before any reply that shows that change. */
export function judgeWatches(watchers: readonly Watcher[]): string[] {
  const changes = watchers.flatMap(({ received }) => received.flatMap((one) => ('mzxid' in one ? one.mzxid : [])));
  changes.sort((a, b) => a - b);
  return watchers.flatMap((watcher) => firstViolation(watcher, changes) ?? []);
}

function firstViolation({ name, received }: Watcher, changes: readonly number[]): string | undefined {
  let watch: { readonly from: number; readonly due: number; hasFired: boolean } | undefined;
  for (const one of received) {
    if (one.is === 'expiry') watch = undefined;
    else if (one.is === 'event') {
      if (watch === undefined || watch.hasFired) return `C7: ${name} had an event twice, or without a watch`;
      watch.hasFired = true;
    } else if (watch?.hasFired === false && one.zxid >= watch.due) {
      return `C8: ${name} was shown ${one.zxid} without the event of change ${watch.due}`;
    } else if (one.is === 'watch') {
      if (watch?.hasFired && one.mzxid === watch.from)
        return `C7: ${name} had an event, and nothing has changed since ${watch.from}`;
      const due = changes.find((change) => change > one.mzxid) ?? Number.POSITIVE_INFINITY;
      watch = { from: one.mzxid, due, hasFired: false };
    }
  }
  return undefined;
}
