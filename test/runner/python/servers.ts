/** The servers of the Python client's tests. It prints their environment as JSON, and ends with its standard input. */
import '../../support/no-aws.js';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { json, text } from 'node:stream/consumers';
import { createTable } from '../../../lib/dynamo/table.js';
import { startAgent } from '../../../lib/http/agent/agent.js';
import { engineClient, startEngine } from '../../../lib/local/engine/engine.js';
import { Cluster } from '../../../lib/tasks/cluster/index.js';
import { createWorkTable, Workforce } from '../../../lib/tasks/workforce/index.js';
import { CREDENTIALS_ENV, expectedAuthorization, type Sent } from '../../integration/http/signatures.js';
import { certificate } from '../../support/certificate.js';
import { withConflicts } from '../../support/dynamo-rules/conflict-proxy.js';
import { collectInternalErrors, takeInternalErrors } from '../../support/internal-errors.js';
import { startStallFreeClock } from '../../support/stall-free-clock.js';

collectInternalErrors();
const engine = await withConflicts(await startEngine({ engine: 'dynoxide' }));
try {
  startStallFreeClock([engine.endpoint]);
  const table = { client: engineClient(engine.endpoint), tableName: 'python' };
  await createTable({ ...table, stream: false });
  // No request of the API creates a pool.
  await createWorkTable({ ...table, tableName: 'tasks' });
  const cluster = new Cluster({ ...table, name: 'shop' });
  const pool = new Workforce({ cluster, name: 'sums', tableName: 'tasks', lanes: 1 });
  await pool.submit(1, { key: 'a', delayMs: 3_600_000 });
  for (const name of ['odd', 'long', 'limited', 'batches']) {
    await new Workforce({ cluster, name, tableName: 'tasks', lanes: 1 }).submit(1, { key: 'a', delayMs: 3_600_000 });
  }
  const options = { ...table, port: 0, token: false, requestTimeoutMs: 10_000 } as const;
  // Answers what only the libraries know: the stored task, and a request's correct signature.
  const library = createServer(async (request, response) => {
    const answer = request.url === '/task' ? pool.get('a') : expectedAuthorization((await json(request)) as Sent);
    response.end(JSON.stringify(await answer));
  }).listen(0, '127.0.0.1');
  await once(library, 'listening');
  const { key, cert } = certificate();
  const env = {
    ...CREDENTIALS_ENV,
    AWS_ENDPOINT_URL: engine.endpoint,
    TENURE_TABLE: table.tableName,
    LEASE_API: (await startAgent({ ...options, locks: ['orders', 'accounts'], once: ['charges'] })).url,
    ELECTION_API: (await startAgent(options)).url,
    LIBRARY_API: `http://127.0.0.1:${(library.address() as AddressInfo).port}`,
    TLS_PEM: key + cert,
  };
  console.log(JSON.stringify(env));
  await text(process.stdin);
} finally {
  await engine.stop();
}
const errors = takeInternalErrors();
for (const error of errors) console.error(error);
process.exit(errors.length > 0 ? 1 : 0);
