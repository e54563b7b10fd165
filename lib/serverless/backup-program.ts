/**
 * The source of the thread that renews a lease and writes metrics while the event loop is blocked. It is a string, because
 * a function is one bundled file.
 */
import { SEND_PROGRAM } from '../dynamo/send-program.js';
import type { SignedRequest } from '../dynamo/signed-request.js';
import type { TimedLine } from './jobs/metrics.js';

/** The indexes of the integers that both threads share. Times are in ms since {@link BackupOrders.origin}. */
export const SHARED = {
  /** The thread sends nothing from this time on. */
  until: 0,
  /** When the main thread's latest successful heartbeat was sent. */
  mainRenewed: 1,
  /** The same for the backup thread, or 0. */
  backupRenewed: 2,
  /** How many of the lines either thread has taken. */
  linesTaken: 3,
} as const;

/** The message that the thread gets for each try. */
export interface BackupOrders {
  readonly shared: Int32Array;
  /** One moment, by `process.hrtime`, which all threads share, and by the main thread's wall clock. */
  readonly origin: { readonly hrtime: bigint; readonly wall: number };
  /** A heartbeat whose time is `placeholder`. The thread signs it again, because a signature lasts for five minutes. */
  readonly request: SignedRequest;
  readonly placeholder: string;
  readonly credentials: { readonly accessKeyId: string; readonly secretAccessKey: string; readonly token?: string };
  /** The age of the latest successful heartbeat at which the thread sends one. */
  readonly renewAfterMs: number;
  readonly requestTimeoutMs: number;
  readonly lines: readonly TimedLine[];
}

export const BACKUP_PROGRAM = `
'use strict';
const { createHash, createHmac } = require('node:crypto');

require('node:worker_threads').parentPort.on('message', (orders) => {
  const now = () => Number((process.hrtime.bigint() - orders.origin.hrtime) / 1000000n);
  const isOver = () => now() >= Atomics.load(orders.shared, ${SHARED.until});
  void renew(orders, now, isOver);
  void writeLines(orders, now, isOver);
});

const pause = (ms) => new Promise((resolve) => setTimeout(resolve, ms));

async function renew(orders, now, isOver) {
  const { shared, origin, renewAfterMs, requestTimeoutMs } = orders;
  while (!isOver()) {
    const at = now();
    const renewed = Math.max(Atomics.load(shared, ${SHARED.mainRenewed}), Atomics.load(shared, ${SHARED.backupRenewed}));
    if (at < renewed + renewAfterMs) {
      await pause(renewed + renewAfterMs - at);
      continue;
    }
    const sending = send(signed(orders, origin.wall + at)).catch(() => undefined);
    const response = await Promise.race([sending, pause(requestTimeoutMs)]);
    if (response?.status === 200) Atomics.store(shared, ${SHARED.backupRenewed}, at);
    else if (response && errorName(response.text) === 'ConditionalCheckFailedException') return;
    else await pause(requestTimeoutMs / 4);
  }
}

async function writeLines({ shared, lines }, now, isOver) {
  for (const [index, { afterMs, text }] of lines.entries()) {
    await pause(Math.max(0, afterMs - now()));
    if (isOver()) return;
    if (Atomics.compareExchange(shared, ${SHARED.linesTaken}, index, index + 1) !== index) continue;
    try {
      require('node:fs').writeSync(1, text); // process.stdout would go through the main thread
    } catch {}
  }
}

/** Signature Version 4, with the scope and the signed headers that the SDK has chosen. */
function signed({ request, placeholder, credentials }, wall) {
  const sha256 = (text) => createHash('sha256').update(text).digest('hex');
  const hmac = (key, text) => createHmac('sha256', key).update(text).digest();
  const body = request.body.replace(placeholder, '"' + wall + '"');
  const time = new Date(wall).toISOString().replace(/[-:]|[.][0-9]+/g, '');
  const [, service, names] = /[/][0-9]{8}[/]([^,]+), SignedHeaders=([^,]+)/.exec(request.headers.authorization);
  const scope = time.slice(0, 8) + '/' + service;
  const headers = Object.fromEntries(Object.entries(request.headers).map(([name, value]) => [name.toLowerCase(), value]));
  headers['x-amz-date'] = time;
  headers['x-amz-content-sha256'] = sha256(body);
  headers['content-length'] = String(Buffer.byteLength(body));
  if (credentials.token) headers['x-amz-security-token'] = credentials.token;
  const canonical = names.split(';').map((name) => name + ':' + headers[name].trim().replace(/ +/g, ' '));
  const digest = sha256(['POST', request.path, '', ...canonical, '', names, sha256(body)].join('\\n'));
  const key = scope.split('/').reduce(hmac, 'AWS4' + credentials.secretAccessKey);
  const signature = hmac(key, ['AWS4-HMAC-SHA256', time, scope, digest].join('\\n')).toString('hex');
  const parts = ['Credential=' + credentials.accessKeyId + '/' + scope, 'SignedHeaders=' + names, 'Signature=' + signature];
  return { ...request, body, headers: { ...headers, authorization: 'AWS4-HMAC-SHA256 ' + parts.join(', ') } };
}
${SEND_PROGRAM}`;
