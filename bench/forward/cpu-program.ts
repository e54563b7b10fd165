/** One of the servers whose CPU time is compared. The application does next to nothing, so that it hides no overhead. */
import { once } from 'node:events';
import { Agent, createServer, type RequestListener, request } from 'node:http';
import { forwardToLeader } from '../../lib/forward/index.js';
import { Election } from '../../lib/index.js';
import { givenTask, SupervisorChannel } from '../../lib/local/process/supervisor-channel.js';

export type Role =
  | { readonly is: 'plain' }
  | { readonly is: 'proxy'; readonly toPort: number }
  | { readonly is: 'leader' | 'follower'; readonly name: string; readonly tableName: string };

export type CpuTask = Role & { readonly port: number };

const task = givenTask<CpuTask>();
/** Reports its CPU time in µs when it is ready, and after each command. */
const channel = new SupervisorChannel<number, 'report'>();

const app: RequestListener = (req, res) => {
  req.resume().on('end', () => res.setHeader('content-type', 'application/json').end('{"ok":true}'));
};

function pipeTo(port: number): RequestListener {
  const agent = new Agent({ keepAlive: true });
  return (req, res) => {
    const { method, url: path, headers } = req;
    const upstream = request({ host: '127.0.0.1', port, method, path, headers, agent }, (reply) => {
      reply.pipe(res.writeHead(reply.statusCode!, reply.headers));
    });
    req.pipe(upstream);
  };
}

async function campaigning({ is, name, tableName }: Extract<Role, { name: string }>): Promise<RequestListener> {
  const election = new Election({ name, tableName, value: { address: `http://127.0.0.1:${task.port}` } });
  const leader = forwardToLeader(election);
  await new Promise((resolve) => {
    election.on(is === 'leader' ? 'elected' : 'office', resolve);
    void election.run((leadership) => leader.serve(leadership));
  });
  return leader.wrap(app);
}

function report(): void {
  const { user, system } = process.cpuUsage();
  channel.report(user + system);
}

const listener = task.is === 'plain' ? app : task.is === 'proxy' ? pipeTo(task.toPort) : await campaigning(task);
// Connections last through the other servers' turns.
await once(createServer({ keepAliveTimeout: 600_000 }, listener).listen(task.port, '127.0.0.1'), 'listening');
channel.onCommand(report);
report();
