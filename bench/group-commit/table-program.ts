/** Puts DynamoDB's rule for conflicts and a fixed latency before an engine. The engine's time counts towards that. */
import { createServer, type IncomingMessage } from 'node:http';
import type { AddressInfo } from 'node:net';
import { setTimeout as wait } from 'node:timers/promises';
import { Conflicts } from '../../test/support/dynamo-rules/conflicts.js';
import { EngineLink } from '../../test/support/dynamo-rules/engine.js';
import { operationOf, readAll, send } from '../../test/support/fault-proxy.js';
import type { Reply } from '../../test/support/faults.js';
import { LATENCY_MS } from './report.js';

const engine = new EngineLink(new URL(process.argv[2]!));
const conflicts = new Conflicts(engine, { whileOccupied: () => wait(LATENCY_MS / 3) });

async function answer(incoming: IncomingMessage): Promise<Reply> {
  const due = wait(LATENCY_MS);
  const body = await readAll(incoming);
  const reply = await conflicts.answer(incoming.headers, operationOf(incoming), body, () =>
    engine.pass(incoming, body),
  );
  await due;
  return reply;
}

const server = createServer({ keepAliveTimeout: 0 }, async (incoming, outgoing) =>
  send(outgoing, await answer(incoming)),
);
server.listen(0, '127.0.0.1', () => process.send!((server.address() as AddressInfo).port));
process.once('disconnect', () => process.exit());
