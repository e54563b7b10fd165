/**
 * The thread that renews a lease and writes metrics while the event loop is blocked. It runs as a string, because a
 * function is one bundled file: after a change, run `npm run programs`.
 */
import { createHash, createHmac, type Hash, type Hmac } from 'node:crypto';
import { writeSync } from 'node:fs';
import { parentPort } from 'node:worker_threads';
import { SignatureV4 } from '@smithy/signature-v4';
import { errorName, type RawResponse, send } from '../dynamo/send-signed.js';
import type { SignedRequest } from '../dynamo/signed-request.js';
import { type BackupOrders, SHARED } from './backup-orders.js';

parentPort!.on('message', (orders: BackupOrders) => {
  void renew(orders);
  void writeLines(orders);
});

const now = ({ origin }: BackupOrders): number => Number((process.hrtime.bigint() - origin.hrtime) / 1_000_000n);

const isOver = (orders: BackupOrders): boolean => now(orders) >= Atomics.load(orders.shared, SHARED.until);

const pause = (ms: number): Promise<undefined> => new Promise((resolve) => setTimeout(resolve, ms, undefined));

async function renew(orders: BackupOrders): Promise<void> {
  const { shared, origin, renewAfterMs, requestTimeoutMs } = orders;
  const logged = new Set<string>();
  while (!isOver(orders)) {
    const at = now(orders);
    const renewed = Math.max(Atomics.load(shared, SHARED.mainRenewed), Atomics.load(shared, SHARED.backupRenewed));
    if (at < renewed + renewAfterMs) {
      await pause(renewed + renewAfterMs - at);
      continue;
    }
    const sending = send(await signed(orders, origin.wall + at)).catch(() => undefined);
    const response = await Promise.race([sending, pause(requestTimeoutMs)]);
    if (response?.status === 200) {
      Atomics.store(shared, SHARED.backupRenewed, at);
      continue;
    }
    if (response && errorName(response.text) === 'ConditionalCheckFailedException') return;
    if (response) logRefusal(response, logged);
    await pause(requestTimeoutMs / 4);
  }
}

/**
 * Writes a line like those of `loggerOf()`, once for each kind of refusal. It omits the response's message, which can
 * quote the request with its session token.
 */
function logRefusal({ status, text }: RawResponse, logged: Set<string>): void {
  const name = errorName(text)?.match(/^\w{1,100}/)?.[0];
  const kind = `${status} ${name}`;
  if (logged.has(kind)) return;
  logged.add(kind);
  const error = { name, $metadata: { httpStatusCode: status } };
  const message =
    'A heartbeat of the backup thread was refused, so work that blocks the event loop for most of `leaseMs` may fail';
  write(`${JSON.stringify({ error, level: 'WARN', message, timestamp: new Date().toISOString(), service: 'job' })}\n`);
}

async function writeLines(orders: BackupOrders): Promise<void> {
  for (const [index, { afterMs, text }] of orders.lines.entries()) {
    await pause(Math.max(0, afterMs - now(orders)));
    if (isOver(orders)) return;
    if (Atomics.compareExchange(orders.shared, SHARED.linesTaken, index, index + 1) === index) write(text);
  }
}

/** `process.stdout` would go through the main thread. */
function write(text: string): void {
  try {
    writeSync(1, text);
  } catch {
    // A lost line must not end the renewals.
  }
}

/** Node's SHA-256, in the form that the signer takes. */
class Sha256 {
  readonly #hash: Hash | Hmac;

  constructor(secret?: unknown) {
    this.#hash = secret ? createHmac('sha256', secret as string | Uint8Array) : createHash('sha256');
  }

  update(data: unknown): void {
    this.#hash.update(data as string | Uint8Array);
  }

  async digest(): Promise<Uint8Array> {
    return this.#hash.digest();
  }
}

/** The heartbeat for a time, with the scope and the signed headers that the client has chosen. */
async function signed({ request, placeholder, credentials }: BackupOrders, wall: number): Promise<SignedRequest> {
  const body = request.body.replace(placeholder, `"${wall}"`);
  const headers = Object.fromEntries(Object.entries(request.headers).map(([name, text]) => [name.toLowerCase(), text]));
  headers['content-length'] = String(Buffer.byteLength(body));
  delete headers['x-amz-content-sha256']; // the signer would take it for the hash of the new body
  const [, region, service, names] = /\/\d{8}\/([^/]+)\/([^/]+)\/\w+, SignedHeaders=([^,]+)/.exec(
    headers.authorization!,
  )!;
  const unsignableHeaders = new Set(Object.keys(headers).filter((name) => !names!.split(';').includes(name)));
  const signer = new SignatureV4({ credentials, region: region!, service: service!, sha256: Sha256 });
  const heartbeat = { ...request, method: 'POST', headers, body };
  const result = await signer.sign(heartbeat, { signingDate: new Date(wall), unsignableHeaders });
  return { ...request, body, headers: result.headers };
}
