/** The HTTP servers of this machine, for the agent and the console: where they may listen, that they do, and how they end. */
import type { Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { serve } from '@hono/node-server';
import type { Hono } from 'hono';
import { realClock, sleep } from '../../base/clock.js';
import { TenureError } from '../../base/errors.js';
import { Latch } from '../../base/latch.js';
import { bad } from '../../base/option-checks.js';

/** The names of this machine that no other machine reaches. */
export const LOOPBACK: ReadonlySet<string> = new Set(['127.0.0.1', 'localhost', '::1']);

/**
 * @param danger what could happen if other machines reach the address
 * @throws TenureError `BadOption` for an address that other machines reach, unless that is wanted
 */
export function checkAddress(host: unknown, beyondThisMachine: unknown, danger: string): void {
  if (typeof host !== 'string' || host === '') throw bad('`host`', 'an address to listen on', host);
  if (LOOPBACK.has(host) || beyondThisMachine === true) return;
  throw bad('`host`', `127.0.0.1, localhost or ::1, unless \`beyondThisMachine\` is true: ${danger}`, host);
}

/**
 * Longer than a load balancer keeps an idle connection: 60 s by default on AWS, 600 s on Google Cloud. A connection that
 * the server closes first may lose the request that is on its way.
 */
const KEEP_ALIVE_MS = 620_000;
/** Idle ones count, too. */
const MOST_CONNECTIONS = 4_096;
/** How long a close waits for answers to be taken. */
const GRACE_MS = 1_000;

export interface ListeningServer {
  readonly server: Server;
  /** Where it listens: `http://127.0.0.1:7654`. */
  readonly url: string;
  readonly port: number;
}

/**
 * Resolves when it listens; the error for a port in use says so.
 * @param title what the error calls it
 * @throws TenureError `BadOption`
 */
export function listen(title: string, app: Hono, host: string, port: number): Promise<ListeningServer> {
  return new Promise((resolve, reject) => {
    const server = serve({ fetch: app.fetch, hostname: host, port }, () => {
      const bound = (server.address() as AddressInfo).port;
      resolve({ server, url: `http://${host.includes(':') ? `[${host}]` : host}:${bound}`, port: bound });
    }) as Server;
    server.keepAliveTimeout = KEEP_ALIVE_MS;
    server.maxConnections = MOST_CONNECTIONS;
    server.once('error', (cause: NodeJS.ErrnoException) => {
      const why = cause.code === 'EADDRINUSE' ? 'it is taken: choose another, or 0 for a free one' : cause.message;
      reject(new TenureError('BadOption', `${title} cannot listen on ${host}, port ${port}: ${why}.`, { cause }));
    });
  });
}

/** Listens no more; answers that are on their way are sent, and what goes on after that is cut off. */
export async function drain(server: Server): Promise<void> {
  const closed = new Latch();
  server.close(() => closed.set());
  const cancel = realClock.after(GRACE_MS, () => server.closeAllConnections());
  while (!closed.isSet) {
    server.closeIdleConnections();
    await sleep(realClock, GRACE_MS / 50, closed);
  }
  cancel();
}
