/** A new cell whose gateways are `tenure serve` of some build, on a table that bills and throttles as DynamoDB does. */
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { Agent, createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { GetItemCommand, UpdateItemCommand } from '@aws-sdk/client-dynamodb';
import { RING } from '../../lib/cells/cell/storage/dynamodb.js';
import { WireClient } from '../../lib/cells/zookeeper/wire/client.js';
import { OPERATION } from '../../lib/cells/zookeeper/wire/codes.js';
import { DEFAULT_MEMORY_MIB, nodeEnvironment } from '../../lib/cloud/cell/gateway-memory.js';
import { toItem } from '../../lib/dynamo/item.js';
import { createTable } from '../../lib/dynamo/table.js';
import { engineClient, engineEnv } from '../../lib/local/engine/engine.js';
import { Subprocess } from '../../lib/local/process/subprocess.js';
import type { Build } from '../../test/compat/builds.js';
import { type RuledRequest, startRulesProxy } from '../../test/support/dynamo-rules/proxy.js';
import { forward, readAll, send } from '../../test/support/fault-proxy.js';

/** Counts of the gateways' requests to the table. */
export interface Usage {
  readonly reads: number;
  readonly logUnits: number;
  /** All other write units, those of deletions included. */
  readonly snapshotUnits: number;
  /** How often the pointer to the current snapshot was written. */
  readonly snapshots: number;
}

export interface ServedCell {
  /** A copy of the totals so far. */
  usage(): Usage;
  /** Makes the next snapshot one that is checked against the table. Returns false if the release checks them all. */
  makeCheckDue(): Promise<boolean>;
  /** Starts a gateway, with the heap settings of the construct. */
  serve(build: Build): Promise<{ process: Subprocess; connect(): Promise<WireClient> }>;
}

/** Ends the cell's processes and connections afterwards. */
export async function withCell<T>(endpoint: string, ring: number, use: (cell: ServedCell) => Promise<T>): Promise<T> {
  const tableName = `cells-${randomUUID()}`;
  const client = engineClient(endpoint);
  await createTable({ client, tableName, stream: false });
  const usage = { reads: 0, logUnits: 0, snapshotUnits: 0, snapshots: 0 };
  const onRequest = ({ accesses, outcome, reads, writes }: RuledRequest) => {
    const { pk, sk } = accesses[0]?.item ?? {};
    if (reads > 0) usage.reads += 1;
    usage[pk?.S?.startsWith('log#') ? 'logUnits' : 'snapshotUnits'] += writes;
    if (writes > 0 && outcome === 'done' && sk?.S === 'snapshot') usage.snapshots += 1;
  };
  const rules = await startRulesProxy({ target: endpoint, seed: 1, onRequest });
  const front = await startResizing(rules.endpoint, ring);
  const processes: Subprocess[] = [];
  const pings: NodeJS.Timeout[] = [];
  const serve: ServedCell['serve'] = async ({ cli }) => {
    const args = [cli, 'serve', '--json', '--table', tableName, '--cell', 'bench', '--zookeeper', '0'];
    const env = { ...process.env, ...engineEnv(front.endpoint), ...nodeEnvironment(DEFAULT_MEMORY_MIB) };
    const gateway = new Subprocess(process.execPath, args, { env });
    processes.push(gateway);
    const [, port] = await gateway.waitFor(/"zookeeper": ?"[^"]*:(\d+)"/, 'out');
    const connect = async () => {
      const session = await WireClient.connect(Number(port));
      // A lost connection fails the next request of the measurement.
      pings.push(setInterval(() => session.request(OPERATION.ping).catch(() => {}), 5_000));
      return session;
    };
    return { process: gateway, connect };
  };
  const makeCheckDue = async () => {
    const pointer = { TableName: tableName, Key: toItem({ pk: 'cell#bench', sk: 'snapshot' }) };
    const { Item } = await client.send(new GetItemCommand({ ...pointer, ConsistentRead: true }));
    if (Item?.unchecked === undefined) return false;
    const values = toItem({ ':many': 1_000 });
    await client.send(
      new UpdateItemCommand({
        ...pointer,
        UpdateExpression: 'SET unchecked = :many',
        ExpressionAttributeValues: values,
      }),
    );
    return true;
  };
  try {
    return await use({ usage: () => ({ ...usage }), makeCheckDue, serve });
  } catch (cause) {
    throw new Error([cause, ...processes.map((gateway) => gateway.lastOutput)].join('\n'), { cause });
  } finally {
    for (const timer of pings) clearInterval(timer);
    await Promise.all(processes.map((gateway) => gateway.end()));
    front.stop();
    await rules.stop();
  }
}

/**
 * A proxy that replaces the size of the ring, which no option sets, in the request that creates a cell. Everything else about the
 * cell, such as its format, is the gateway's choice.
 */
async function startResizing(target: string, ring: number): Promise<{ endpoint: string; stop(): void }> {
  const agent = new Agent({ keepAlive: true });
  const server = createServer({ keepAliveTimeout: 0 }, async (incoming, outgoing) => {
    try {
      let body = await readAll(incoming);
      if (body.includes('{"S":"head"}')) body = Buffer.from(`${body}`.replace(`{"N":"${RING}"}`, `{"N":"${ring}"}`));
      incoming.headers['content-length'] = `${body.length}`;
      send(outgoing, await forward(new URL(target), agent, incoming, body));
    } catch {
      outgoing.destroy();
    }
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return {
    endpoint: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    stop() {
      server.close().closeAllConnections();
      agent.destroy();
    },
  };
}
