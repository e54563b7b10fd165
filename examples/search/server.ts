/**
 * A search that an elected coordinator splits over the live members. Start several, each with its own PORT and the same
 * FOLDER of text files, and ask any of them: `curl -X POST 'localhost:8080/search?word=lease'`
 */
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import { Election } from 'tenure';
import { Cluster } from 'tenure/cluster';
import { forwardToLeader, ownAddress } from 'tenure/forward';
import { search } from './coordinator.js';
import { scan } from './scan.js';

const { TENURE_TABLE: tableName = 'tenure', FOLDER: folder = 'documents', PORT: port = '8080' } = process.env;
const address = process.env.ADDRESS ?? ownAddress(port);
// Port 0 is a free one on the loopback address. Across machines, set a port that the others can reach by UDP.
const wake = { port: Number(process.env.TENURE_CLUSTER_WAKE_PORT ?? 0) };

/** Each process scans its own part. A POST has been forwarded, so only the coordinator gets one. */
async function answer(request: IncomingMessage, response: ServerResponse): Promise<void> {
  const query = new URLSearchParams(request.url?.split('?')[1]);
  const word = query.get('word');
  if (!word) return void response.writeHead(400).end('Give a word, as in /search?word=lease.\n');
  try {
    const part = { index: Number(query.get('index') ?? 0), count: Number(query.get('count') ?? 1) };
    const found = request.method === 'POST' ? await search(cluster, word) : await scan(folder, word, part);
    response.setHeader('content-type', 'application/json').end(JSON.stringify(found));
  } catch (error) {
    console.error(error);
    response.writeHead(503, { 'retry-after': '1' }).end();
  }
}

// #region search-server
const cluster = new Cluster({ name: 'search', tableName });
const election = new Election({ name: 'coordinator', tableName, value: { address }, guardian: true, wake });
const coordinator = forwardToLeader(election);
const server = createServer(coordinator.wrap(answer)).listen(port);

await cluster.join({ address, guardian: true, wake });
process.once('SIGTERM', () => Promise.all([cluster.close(), election.close()]).then(() => server.close()));
await election.run((leadership) => coordinator.serve(leadership));
// #endregion
