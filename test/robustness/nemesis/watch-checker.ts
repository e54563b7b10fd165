/** Judges what clients heard of one node that they all watch. Only the order of packets counts, and no time. */

/** One packet that a client received. */
export type Received =
  | { readonly is: 'event' }
  /** The session has ended, and its watch with it. */
  | { readonly is: 'expiry' }
  /** Any other answer. It shows the state after `zxid`. */
  | { readonly is: 'answer'; readonly zxid: number }
  /** The answer to a change of the node, or to a read that leaves a watch. `mzxid` is the node's last change. */
  | { readonly is: 'change' | 'watch'; readonly zxid: number; readonly mzxid: number };

export interface Watcher {
  readonly name: string;
  /** In their order, over all its connections. */
  readonly received: readonly Received[];
}

/** A watch fires once, for a change, and before any answer that shows the state after this change. */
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
