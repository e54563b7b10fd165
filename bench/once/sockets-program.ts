/** Uses many keys at once, and prints the most sockets that were open. Its arguments: `once` or `mutex`, and the keys. */
import { subscribe } from 'node:diagnostics_channel';
import type { Socket } from 'node:net';
import { Mutex, Once } from '../../lib/recipes/index.js';
import { TABLES } from './report.js';

/** So long that no heartbeat takes a socket, even on a slow machine. */
const LEASE_MS = 900_000;

const [recipe, keys] = process.argv.slice(2) as ['once' | 'mutex', string];
const open = new Set<Socket>();
let most = 0;
subscribe('net.client.socket', (message) => {
  const { socket } = message as { socket: Socket };
  for (const one of open) if (one.destroyed) open.delete(one);
  most = Math.max(most, open.add(socket).size);
});

function use(key: string): Promise<string> {
  const options = { name: `sockets-${recipe}`, key, tableName: TABLES.tenure, leaseMs: LEASE_MS };
  const work = (): string => 'sent';
  return recipe === 'once' ? new Once(options).run(work, { safeToRepeat: false }) : new Mutex(options).run(work);
}

await Promise.all(Array.from({ length: Number(keys) }, (_, n) => use(`mail-${n}`)));
console.log(most);
