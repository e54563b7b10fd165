/** A proxy with only the rule for transaction conflicts. Unlike the one with all rules, it adds no latency or reads. */
import { once } from 'node:events';
import { createServer, type IncomingMessage } from 'node:http';
import type { AddressInfo } from 'node:net';
import type { Engine } from '../../../lib/local/engine/engine.js';
import { operationOf, readAll, send } from '../fault-proxy.js';
import type { Reply } from '../faults.js';
import { type ConflictCounts, type ConflictOptions, Conflicts } from './conflicts.js';
import { decode, EngineLink } from './engine.js';

export interface ConflictProxy {
  /** The endpoint that all clients of a table use instead of the engine's. */
  readonly endpoint: string;
  readonly seen: Readonly<ConflictCounts>;
  stop(): Promise<void>;
}

/** @param target the engine's URL */
export async function startConflictProxy(
  target: string,
  options: ConflictOptions & { readonly port?: number } = {},
): Promise<ConflictProxy> {
  const engine = new EngineLink(new URL(target));
  const conflicts = new Conflicts(engine, options);

  async function answer(incoming: IncomingMessage): Promise<Reply> {
    const op = operationOf(incoming);
    const body = await readAll(incoming);
    const reply = await conflicts.answer(incoming.headers, op, body, () => engine.pass(incoming, body));
    if (op === 'DeleteTable') engine.forget(decode(body).TableName);
    return reply;
  }

  // Node's timeouts would close connections unexpectedly.
  const server = createServer({ keepAliveTimeout: 0, requestTimeout: 0, headersTimeout: 0 }, (incoming, outgoing) => {
    answer(incoming).then(
      (reply) => send(outgoing, reply),
      () => outgoing.destroy(), // as an engine that is down would
    );
  });
  await once(server.listen(options.port ?? 0, '127.0.0.1').unref(), 'listening');
  return {
    endpoint: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    seen: conflicts.seen,
    async stop() {
      const closed = new Promise((resolve) => server.close(resolve));
      server.closeAllConnections();
      engine.close();
      await closed;
    },
  };
}

/** The same engine, with the proxy as its endpoint. */
export async function withConflicts(engine: Engine): Promise<Engine & ConflictProxy> {
  const proxy = await startConflictProxy(engine.endpoint);
  const line = `${engine.line}, with transaction conflicts on ${proxy.endpoint}`;
  return { ...engine, ...proxy, line, stop: () => proxy.stop().then(() => engine.stop()) };
}
