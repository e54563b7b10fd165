/** Sends a guardian's release, and wakes the standbys. It is part of both guardians' programs, which are CommonJS. */
import type * as Dgram from 'node:dgram';
import { send } from '../../dynamo/send-signed.js';
import type { CrashOrders } from './crash-orders.js';

const TRY_MS = 1_000;

export function pause(ms: number): Promise<undefined> {
  return new Promise((resolve) => setTimeout(resolve, ms, undefined));
}

export function udpSocket(type: Dgram.SocketType): Dgram.Socket {
  const { createSocket }: typeof Dgram = require('node:dgram');
  return createSocket(type);
}

/** Resolves to the HTTP status of the first response that is no transient error. */
export async function deliver({ request, wake }: CrashOrders): Promise<number> {
  for (let pauseMs = 25; ; pauseMs *= 2) {
    // Use our own timer: after a connection reset, Node may report neither an error nor a timeout.
    const response = await Promise.race([send(request).catch(() => undefined), pause(TRY_MS)]);
    if (response?.status === 200) await wakeOthers(wake, JSON.parse(response.text).Attributes);
    if (response !== undefined) return response.status; // applied, or refused because the term is already over
    await pause(pauseMs);
  }
}

/** The format is that of lib/election/wake/hint.ts. */
async function wakeOthers(
  { election, to }: CrashOrders['wake'],
  { term, beat }: Record<'term' | 'beat', { readonly N: string }>,
): Promise<void> {
  const wakeOne = ({ host, port }: (typeof to)[number], turn: number) =>
    new Promise((sent) => {
      const socket = udpSocket(host.includes(':') ? 'udp6' : 'udp4');
      const text = ['tenure-wake', election, term.N, beat.N, turn].join(' ');
      socket.on('error', sent).send(text, port, host, sent);
    });
  await Promise.allSettled(to.map(wakeOne));
}
