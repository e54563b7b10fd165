/** The lease API's function behind a stand-in for Lambda, which checks signatures and limits the invocations. */
import { once } from 'node:events';
import * as http from 'node:http';
import * as https from 'node:https';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import { pathToFileURL } from 'node:url';
import { Worker } from 'node:worker_threads';
import { engineEnv } from '../../../../lib/local/engine/engine.js';
import { expectedAuthorization } from '../../http/signatures.js';

/** The limit of a new account. */
const CONCURRENCY = 10;

/** An execution environment serves one invocation at a time, and shares no memory with the others. */
const RUNTIME = `
const { parentPort, workerData } = require('node:worker_threads');
import(workerData).then(({ handler }) => {
  parentPort.on('message', async (event) => parentPort.postMessage(await handler(event)));
});`;

interface Result {
  readonly statusCode: number;
  readonly headers?: Record<string, string>;
  readonly body: string;
  readonly isBase64Encoded?: boolean;
}

interface Call {
  /** The last part of the path. */
  readonly route: string;
  readonly headers: Record<string, string>;
  readonly body: string;
  readonly status: number;
}

export interface ApiFunction {
  /** Both the function URL and the endpoint for `Invoke`. */
  readonly url: string;
  readonly calls: readonly Call[];
  /** Throttles further requests. */
  throttles(route: string): boolean;
  stop(): Promise<void>;
}

/** Serves the lock `orders` from the module `code`. Requests must be signed with `CREDENTIALS`. */
export async function startApiFunction(
  code: string,
  { endpoint, tableName }: { endpoint: string; tableName: string },
  tls?: https.ServerOptions,
): Promise<ApiFunction> {
  const env = { ...process.env, ...engineEnv(endpoint), TENURE_TABLE: tableName, TENURE_LOCKS: 'orders' };
  const idle: Worker[] = [];
  const busy = new Set<Worker>();
  const calls: Call[] = [];

  async function invoke(event: unknown): Promise<Result> {
    const worker = idle.pop() ?? new Worker(RUNTIME, { eval: true, env, workerData: pathToFileURL(code).href });
    busy.add(worker);
    worker.postMessage(event);
    const [result] = await once(worker, 'message');
    busy.delete(worker);
    idle.push(worker);
    return result;
  }

  async function answer(method: string, path: string, { route, headers, body }: Omit<Call, 'status'>): Promise<Result> {
    const expected = await expectedAuthorization({ method, url: api.url + path, headers, body });
    if (!expected || expected !== headers.authorization) return { statusCode: 403, body: '{"Message":"Forbidden"}' };
    if (busy.size >= CONCURRENCY || api.throttles(route))
      return { statusCode: 429, body: '{"Message":"Rate Exceeded."}' };
    if (route === 'invocations') return { statusCode: 200, body: JSON.stringify(await invoke(JSON.parse(body))) };
    return invoke({ version: '2.0', rawPath: path, headers, requestContext: { http: { method } }, body });
  }

  const serve: http.RequestListener = async (request, response) => {
    const body = await text(request).catch(() => undefined);
    if (body === undefined) return; // the caller was killed
    const call = { route: request.url!.split('/').at(-1)!, headers: request.headers as Call['headers'], body };
    const result = await answer(request.method!, request.url!, call);
    calls.push({ ...call, status: result.statusCode });
    const bytes = Buffer.from(result.body, result.isBase64Encoded ? 'base64' : 'utf8');
    response.writeHead(result.statusCode, { ...result.headers, 'content-length': bytes.length }).end(bytes);
  };
  const server = tls ? https.createServer(tls, serve) : http.createServer(serve);
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const api: ApiFunction = {
    url: `${tls ? 'https://localhost' : 'http://127.0.0.1'}:${(server.address() as AddressInfo).port}`,
    calls,
    throttles: () => false,
    async stop() {
      server.close().closeAllConnections();
      await Promise.all([...idle, ...busy].map((worker) => worker.terminate()));
    },
  };
  return api;
}
