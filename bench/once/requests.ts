/**
 * Counts what a `Once` sends, so other load on the machine does not matter. The Python client and Powertools for Python
 * reach one engine through counting proxies, and the client's agent is already running. Each sample is a new process.
 * The sockets are those of a Node process that has Tenure's own DynamoDB client.
 */
import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { Agent, createServer, type IncomingMessage } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { promisify } from 'node:util';
import { startAgent } from '../../lib/http/agent/agent.js';
import { engineClient, engineEnv, startEngine } from '../../lib/local/engine/engine.js';
import { endWithParent } from '../../lib/local/process/end-with-parent.js';
import { isWrite } from '../../test/support/account/services/tables.js';
import { forward, operationOf } from '../../test/support/fault-proxy.js';
import { ensurePython } from '../../test/support/python.js';
import type { Options } from '../options.js';
import { bundle, FASTEST_ENGINE, ROOT } from '../setup.js';
import { createTables } from './once.js';
import { type Calls, type OnceRequests, type PythonRow, type Sent, type System, TABLES } from './report.js';

const HERE = join(ROOT, 'bench', 'once');
const POWERTOOLS = {
  title: 'Powertools for Python',
  folder: 'bench-powertools',
  requirements: join(HERE, 'requirements.txt'),
  modules: ['aws_lambda_powertools', 'boto3'],
};
const DUPLICATES = 20;
/** Long enough for all duplicates to arrive during the work, even on a busy machine. */
const WORK_S = 5;

export async function onceRequests(options: Options): Promise<OnceRequests> {
  const [python, program] = await Promise.all([ensurePython(POWERTOOLS, console.log), bundle('once/sockets-program')]);
  const engine = await startEngine({ engine: options.engine, prefer: FASTEST_ENGINE, onProgress: console.log });
  try {
    await createTables(engineClient(engine.endpoint));
    const rows = await countRequests(python, engine.endpoint);
    const keys = options.quick ? 500 : 10_000;
    const socketsOf = (recipe: string): Promise<number> =>
      outputOf(process.execPath, [program, recipe, `${keys}`], engineEnv(engine.endpoint));
    return { ...rows, sockets: { keys, once: await socketsOf('once'), mutex: await socketsOf('mutex') } };
  } finally {
    await engine.stop();
  }
}

async function countRequests(python: string, endpoint: string): Promise<Record<System, PythonRow>> {
  await using table = await startCounter(endpoint);
  const client = engineClient(table.url);
  const agent = await startAgent({ client, tableName: TABLES.tenure, once: ['charges'], port: 0, token: false });
  await using api = await startCounter(agent.url);
  const env = {
    ...engineEnv(table.url),
    AWS_PROFILE: undefined, // boto3 looks for a profile with an empty name
    LEASE_API: api.url,
    POWERTOOLS_TABLE: TABLES.powertools,
    PYTHONPATH: join(ROOT, 'clients/python/src'),
    TENURE_AGENT_TOKEN_FILE: '/dev/null',
  };

  async function rowOf(system: System): Promise<PythonRow> {
    const call = (key: string, calls = 1, workS = 0): Promise<Calls> =>
      outputOf(python, ['-B', join(HERE, 'calls.py'), system, key, `${calls}`, `${workS}`], env);
    async function count(key: string, runs: number): Promise<Sent> {
      for (const { seen } of [table, api]) seen.length = 0;
      const ended = await call(key);
      if (ended.results !== 1 || ended.runs !== runs) throw new Error(`A call ended with ${JSON.stringify(ended)}.`);
      const writes = table.seen.map(operationOf).filter(isWrite).length;
      const requests = (system === 'tenure' ? api : table).seen.length;
      return { requests, reads: table.seen.length - writes, writes };
    }
    await call('warm-up');
    const [first, later] = [await count('counted', 1), await count('counted', 0)];
    return { first, later, together: await call('together', DUPLICATES, WORK_S) };
  }

  try {
    return { tenure: await rowOf('tenure'), powertools: await rowOf('powertools') };
  } finally {
    await agent.close();
  }
}

/** A proxy that keeps each request that it forwards. */
async function startCounter(target: string): Promise<{ url: string; seen: IncomingMessage[] } & AsyncDisposable> {
  const seen: IncomingMessage[] = [];
  const agent = new Agent();
  const server = createServer(async (request, response) => {
    seen.push(request);
    const { status, headers, body } = await forward(new URL(target), agent, request, await buffer(request));
    response.writeHead(status, headers).end(body);
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  return { url, seen, [Symbol.asyncDispose]: async () => server.close().closeAllConnections() };
}

async function outputOf<T>(file: string, args: string[], env: NodeJS.ProcessEnv): Promise<T> {
  const running = promisify(execFile)(file, args, { env: { ...process.env, ...env } });
  endWithParent(running.child);
  return JSON.parse((await running).stdout) as T;
}
