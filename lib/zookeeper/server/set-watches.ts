/**
 * A client that was connected elsewhere sets its watches again, and names the last change that it knows of. What has changed since
 * fires at once.
 */
import type { Stat, TreeEvent } from '../machine/types.js';
import type { JuteReader } from '../wire/jute.js';
import { notification, type Watcher, type Watches } from './watches.js';

interface Client extends Watcher {
  readonly watches: Watches;
  /** Undefined if there is no such node. No permission is needed: the watch was allowed when it was first set. */
  statOf(path: string): Stat | undefined;
}

/** The request lists paths by what the client watches for: nodes, nodes that are not there, children, and those that stay. */
export function setWatches(packet: JuteReader, client: Client, withPersistent: boolean): void {
  const { watches } = client;
  const known = packet.long();
  const paths = () => packet.list(() => packet.text());
  const [nodes, absent, parents] = [paths(), paths(), paths()];
  const [persistent, recursive] = withPersistent ? [paths(), paths()] : [[], []];
  const fire = (type: TreeEvent['type'], path: string) =>
    client.notify({ type, path }, notification({ type, path }, -1));

  for (const path of nodes) {
    const stat = client.statOf(path);
    if (stat === undefined) fire('deleted', path);
    else if (stat.mzxid > known) fire('changed', path);
    else watches.watchData(path, client);
  }
  for (const path of absent) {
    if (client.statOf(path) !== undefined) fire('created', path);
    else watches.watchData(path, client);
  }
  for (const path of parents) {
    const stat = client.statOf(path);
    if (stat === undefined) fire('deleted', path);
    else if (stat.pzxid > known) fire('children', path);
    else watches.watchChildren(path, client);
  }
  for (const path of persistent) watches.add(path, client, 0);
  for (const path of recursive) watches.add(path, client, 1);
}
