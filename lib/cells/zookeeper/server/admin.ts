/** The applicable commands of ZooKeeper's `AdminServer`, served as JSON under `/commands/`. */

import type { Hono } from 'hono';
import { eachInSlices, runInSlices, type Sliced } from '../../gateway/slices.js';
import type { ClientPeer, ServerContext } from './context.js';
import { roleOf } from './ensemble.js';
import { conf, metrics, NOT_SERVING, VERSION } from './statistics.js';

interface AdminCommand {
  /** The full name, then its aliases. */
  readonly names: readonly string[];
  /** Available even while the gateway is not serving. */
  readonly always?: boolean;
  /** Whether the list of connections follows the answer. */
  readonly listsConnections?: boolean;
  readonly answer: (context: ServerContext) => object;
}

const COMMANDS: readonly AdminCommand[] = [
  { names: ['configuration', 'conf', 'config'], answer: (context) => snakeCased(conf(context)) },
  { names: ['connections', 'cons'], listsConnections: true, answer: () => ({}) },
  { names: ['environment', 'env', 'envi'], always: true, answer: () => ({ 'zookeeper.version': VERSION }) },
  { names: ['is_read_only', 'isro'], answer: () => ({ read_only: false }) },
  {
    names: ['leader', 'lead'],
    answer(context) {
      const { id, leaderId } = roleOf(context);
      return { is_leader: id === leaderId, leader_id: leaderId };
    },
  },
  { names: ['monitor', 'mntr'], answer: metrics },
  { names: ['ruok'], always: true, answer: () => ({}) },
  { names: ['server_stats', 'srvr'], answer: serverStats },
  { names: ['stats', 'stat'], listsConnections: true, answer: serverStats },
  {
    names: ['watch_summary', 'wchs'],
    answer({ watches }) {
      const { watchers, paths, watches: total } = watches.summary();
      return { num_connections: watchers, num_paths: paths, num_total_watches: total };
    },
  },
];

export function addCommandRoutes(app: Hono, context: ServerContext): void {
  app.get('/commands', (c) => c.json({ commands: COMMANDS.map(({ names }) => names[0]) }));
  app.get('/commands/:name', async (c) => {
    const found = COMMANDS.find(({ names }) => names.includes(c.req.param('name')));
    if (found === undefined) return c.json({ error: 'There is no such command; /commands lists them.' }, 404);
    const command = found.names[0];
    if (!found.always && !context.cell.isServing) return c.json({ command, error: NOT_SERVING }, 503);
    const answer = { ...found.answer(context), command, error: null };
    if (!found.listsConnections) return c.json(answer);
    const text = await runInSlices(context.scheduler, withConnections(answer, [...context.peers]));
    return c.body(text, 200, { 'content-type': 'application/json' });
  });
}

function* withConnections(answer: object, peers: readonly ClientPeer[]): Sliced<string> {
  const texts: string[] = [];
  yield* eachInSlices(peers, (peer) => texts.push(JSON.stringify(connection(peer))));
  return `${JSON.stringify(answer).slice(0, -1)},"connections":[${texts.join(',')}]}`;
}

function serverStats(context: ServerContext): object {
  const { packets_sent, packets_received, min_latency, avg_latency, max_latency, ...others } = metrics(context);
  return {
    version: VERSION,
    read_only: false,
    server_stats: {
      packets_sent,
      packets_received,
      min_latency,
      avg_latency,
      max_latency,
      server_state: others.server_state,
      outstanding_requests: others.outstanding_requests,
      num_alive_client_connections: others.num_alive_connections,
      last_processed_zxid: context.cell.index,
    },
    node_count: others.znode_count,
  };
}

function connection({ address, session, timeoutMs, openedAt, outstanding, traffic }: ClientPeer): object {
  return {
    remote_socket_address: address,
    session_id: session,
    session_timeout: timeoutMs,
    established: new Date(openedAt).toISOString(),
    outstanding_requests: outstanding,
    packets_received: traffic.received,
    packets_sent: traffic.sent,
    min_latency: traffic.latency.min,
    avg_latency: traffic.latency.mean,
    max_latency: traffic.latency.max,
  };
}

/** Converts keys such as `minSessionTimeout` to `min_session_timeout`. */
function snakeCased(values: object): object {
  const inSnakeCase = (name: string) =>
    name.replace('.', '_').replace(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`);
  return Object.fromEntries(Object.entries(values).map(([name, value]) => [inSnakeCase(name), value]));
}
