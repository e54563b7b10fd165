/** Watches are not in the log of a cell: only the gateway that holds them can tell. */
import { connect } from 'node:net';
import { text } from 'node:stream/consumers';

const LIMIT_MS = 1_000;

/** Asks by ZooKeeper's word `wchs`. Undefined if no gateway serves at `host:port`. */
export async function countWatches(address: string): Promise<number | undefined> {
  const [host, port] = address.split(':');
  const socket = connect(Number(port), host);
  socket.setTimeout(LIMIT_MS, () => socket.destroy()).write('wchs');
  const found = /Total watches:(\d+)/.exec(await text(socket).catch(() => ''));
  return found ? Number(found[1]) : undefined;
}
