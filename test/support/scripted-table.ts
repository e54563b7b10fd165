/** A stand-in for the table, with scripted responses to the tries of a guardian's release. */
import { once } from 'node:events';
import { createServer, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import type { CrashOrders } from '../../lib/election/guardian/messages.js';

export type Responder = (response: ServerResponse) => unknown;

export const APPLIED: Responder = (response) =>
  response.end(JSON.stringify({ Attributes: { term: { N: '3' }, beat: { N: '7' } } }));

export interface ScriptedTable extends Disposable {
  /** They end term 3, which `a` holds. */
  readonly orders: CrashOrders;
  readonly tries: number;
}

/** @param responders one for each try. Later tries get no response */
export async function scriptedTable(...responders: Responder[]): Promise<ScriptedTable> {
  let tries = 0;
  const server = createServer((_, response) => responders[tries++]?.(response));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const { port } = server.address() as AddressInfo;
  const route = { protocol: 'http:', hostname: '127.0.0.1', port, tls: {}, proxy: undefined, proxyEnv: undefined };
  const request = { ...route, path: '/', headers: {}, body: '' };
  return {
    orders: { request, ends: { term: 3, holder: 'a' }, leaseMs: 60_000, wake: { election: 'billing', to: [] } },
    get tries() {
      return tries;
    },
    [Symbol.dispose]() {
      server.close().closeAllConnections();
    },
  };
}

/** The messages of the guardian's lines in a log. */
export function guardianMessages(log: string): string[] {
  return (log.match(/^\{.*"service":"guardian"\}$/gm) ?? []).map((line) => JSON.parse(line).message);
}
