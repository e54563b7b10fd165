/** Watches are not in a cell's log, so only the gateway that holds them can count them. */
import { connect } from 'node:net';
import { text } from 'node:stream/consumers';

const TIMEOUT_MS = 1_000;

/** Sends ZooKeeper's four-letter command `wchs`. Returns undefined if no gateway answers at `host:port`. */
export async function countWatches(address: string): Promise<number | undefined> {
  const [host, port] = address.split(':');
  const socket = connect(Number(port), host);
  socket.setTimeout(TIMEOUT_MS, () => socket.destroy()).write('wchs');
  const found = /Total watches:(\d+)/.exec(await text(socket).catch(() => ''));
  return found ? Number(found[1]) : undefined;
}
