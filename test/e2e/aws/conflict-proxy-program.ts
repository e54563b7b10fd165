/**
 * Serves the emulator's endpoint, and adds DynamoDB's rule for transaction conflicts. Other requests pass unchanged.
 * It is a process of its own, because the scenarios sometimes block theirs. `GET /_conflicts` returns its counts.
 *
 * Arguments: the URL to serve, the emulator's own URL, and the folder of its certificate.
 */
import { readFileSync } from 'node:fs';
import type { IncomingMessage, ServerResponse } from 'node:http';
import { Agent, createServer, request } from 'node:https';
import { join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { DescribeTableCommand, DynamoDBClient, ResourceNotFoundException } from '@aws-sdk/client-dynamodb';
import { Conflicts } from '../../support/dynamo-rules/conflicts.js';
import { decode, EngineLink } from '../../support/dynamo-rules/engine.js';
import { operationOf, readAll, send } from '../../support/fault-proxy.js';
import { REGION, ROOT_CREDENTIALS } from './signed.js';

const [endpoint, target, folder] = process.argv.slice(2) as [string, string, string];
const cert = readFileSync(join(folder, 'server.crt'));
const key = readFileSync(join(folder, 'server.key'));
// The certificate names only the endpoint. Idle connections are closed long before the emulator would close them.
const agent = new Agent({ ca: cert, checkServerIdentity: () => undefined, keepAlive: true, timeout: 5_000 });
const root = new DynamoDBClient({
  endpoint: target,
  region: REGION,
  credentials: ROOT_CREDENTIALS,
  requestHandler: { httpsAgent: agent },
});

/** Asks as root, because the emulator enforces IAM, and most callers may not describe a table. */
class EmulatorLink extends EngineLink {
  protected override async describe(_headers: unknown, TableName: string) {
    try {
      return (await root.send(new DescribeTableCommand({ TableName }))).Table;
    } catch (error) {
      if (error instanceof ResourceNotFoundException) return undefined;
      throw error;
    }
  }
}

const emulator = new EmulatorLink(new URL(target), agent);
const conflicts = new Conflicts(emulator);

async function answer(incoming: IncomingMessage, outgoing: ServerResponse): Promise<void> {
  if (incoming.url === '/_conflicts') return void outgoing.end(JSON.stringify(conflicts.seen));
  if (!`${incoming.headers['x-amz-target']}`.startsWith('DynamoDB_')) return stream(incoming, outgoing);
  const body = await readAll(incoming);
  const pass = () => emulator.pass(incoming, body);
  const op = operationOf(incoming);
  send(outgoing, await conflicts.answer(incoming.headers, op, body, pass));
  if (op === 'DeleteTable') emulator.forget(decode(body).TableName);
}

async function stream(incoming: IncomingMessage, outgoing: ServerResponse): Promise<void> {
  const { method, url: path, headers } = incoming;
  const body = await readAll(incoming);
  const response = await new Promise<IncomingMessage>((resolve, reject) => {
    const forwarded = request(target, { agent, method, path, headers }, resolve).on('error', reject).end(body);
    outgoing.once('close', () => outgoing.writableFinished || forwarded.destroy());
  });
  await pipeline(response, outgoing.writeHead(response.statusCode!, response.rawHeaders));
}

const { hostname, port } = new URL(endpoint);
// Node's timeouts would close connections unexpectedly.
createServer({ cert, key, keepAliveTimeout: 0, requestTimeout: 0, headersTimeout: 0 }, (incoming, outgoing) => {
  answer(incoming, outgoing).catch((error) => {
    console.error(`${operationOf(incoming)}: ${error}`);
    outgoing.destroy();
  });
}).listen(Number(port), hostname);
