/**
 * Start several of this server, with the same TENURE_ELECTION and TENURE_TABLE, and each with its own PORT. Any of them
 * takes a POST, and the leader counts it.
 */
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import { Election, type Leadership } from 'tenure';
import { forwardToLeader, ownAddress } from 'tenure/forward';

const port = process.env.PORT ?? 8080;

interface Counter {
  count: number;
}

const loadState = async ({ checkpoint }: Leadership): Promise<Counter> => ({ count: Number(checkpoint.value ?? 0) });

async function app(req: IncomingMessage, res: ServerResponse): Promise<void> {
  if (req.method !== 'POST') return void res.end('ok\n'); // such as the health check, which each server answers itself
  const { checkpoint, state } = leader.of(req);
  const count = ++state.count;
  try {
    await checkpoint.save(count); // fenced: it fails once a later leader has started
    res.end(`${count}\n`);
  } catch (error) {
    console.error(error);
    res.writeHead(500).end();
  }
}

// #region forward
const election = Election.fromEnvironment({ value: { address: ownAddress(port) } });
const leader = forwardToLeader<Counter>(election);
const server = createServer(leader.wrap(app)).listen(port); // in a handler: const { fence, state } = leader.of(req)
process.once('SIGTERM', () => election.close().then(() => server.close()));
await election.run(async (leadership) => leader.serve(leadership, await loadState(leadership)));
// #endregion
