/**
 * Measures the servers' CPU time for a request: on the leader beside a plain server, and forwarded beside a proxy. They
 * take turns, with small POSTs to a handler that does nothing.
 *
 * This time has no target, because two bare round trips already cost 1.6 times as much as the proxy, and a fenced write
 * costs far more than either.
 */
import { once } from 'node:events';
import { Agent, type IncomingMessage, request } from 'node:http';
import { freePort } from '../../lib/local/engine/server.js';
import { SupervisedProcess } from '../../lib/local/process/supervised-process.js';
import type { FleetOptions } from '../../test/integration/forward/fleet/fleet.js';
import { bundle } from '../setup.js';
import type { Role } from './cpu-program.js';
import { type CpuRound, IN_FLIGHT } from './results.js';

const REQUESTS_PER_TURN = 5_000;
const BODY = JSON.stringify({ order: 'x'.repeat(200) });

interface Server {
  readonly port: number;
  readonly process: SupervisedProcess<number, 'report'>;
}

export async function cpuRounds(table: FleetOptions['table'], quick: boolean): Promise<CpuRound[]> {
  const program = await bundle('forward/cpu-program');
  const [sets, warmUps, roundsPerSet] = quick ? [1, 1, 2] : [5, 4, 7];
  const rounds: CpuRound[] = [];
  // The compiler makes one process faster than another, so several sets of them are measured.
  for (let set = 0; set < sets; set += 1) {
    const started: Server[] = [];
    const start = async (role: Role): Promise<Server> => {
      const port = await freePort('127.0.0.1');
      const options = { program, task: { ...role, port }, endpoint: table.endpoint, onReport() {} };
      const server: Server = { port, process: new SupervisedProcess(options) };
      started.push(server);
      await nextReport(server);
      return server;
    };
    const agent = new Agent({ keepAlive: true });
    try {
      const election = { name: `cpu-${set}`, tableName: table.tableName };
      const plain = await start({ is: 'plain' });
      const proxy = await start({ is: 'proxy', toPort: plain.port });
      const leader = await start({ is: 'leader', ...election });
      const follower = await start({ is: 'follower', ...election });
      const paths = { plain: [plain], leader: [leader], proxied: [proxy, plain], forwarded: [follower, leader] };
      for (let round = 0; round < warmUps + roundsPerSet; round += 1) {
        const turns = round % 2 === 0 ? Object.entries(paths) : Object.entries(paths).reverse();
        const found: Record<string, number> = {};
        for (const [name, servers] of turns) found[name] = await microsPerRequest(servers, agent);
        if (round >= warmUps) rounds.push(found as CpuRound);
      }
    } finally {
      agent.destroy();
      await Promise.all(started.map(({ process }) => process.end()));
    }
  }
  return rounds;
}

/** Sends requests to the first of the servers, and counts the CPU time of all. */
async function microsPerRequest(servers: readonly Server[], agent: Agent): Promise<number> {
  const before = await cpuMicrosOf(servers);
  let left = REQUESTS_PER_TURN;
  const keepSending = async (): Promise<void> => {
    while (left-- > 0) await post(servers[0]!.port, agent);
  };
  await Promise.all(Array.from({ length: IN_FLIGHT }, keepSending));
  return ((await cpuMicrosOf(servers)) - before) / REQUESTS_PER_TURN;
}

async function post(port: number, agent: Agent): Promise<void> {
  const headers = { 'content-type': 'application/json', accept: 'application/json', 'user-agent': 'bench' };
  const sent = request({ host: '127.0.0.1', port, method: 'POST', headers, agent }).end(BODY);
  const [res] = (await once(sent, 'response')) as [IncomingMessage];
  if (res.statusCode !== 200) throw new Error(`A server has answered ${res.statusCode}.`);
  await once(res.resume(), 'end');
}

async function cpuMicrosOf(servers: readonly Server[]): Promise<number> {
  for (const { process } of servers) process.send('report');
  return (await Promise.all(servers.map(nextReport))).reduce((sum, micros) => sum + micros);
}

async function nextReport({ process }: Server): Promise<number> {
  const report = await Promise.race([once(process.child, 'message'), process.closed]);
  if (!Array.isArray(report)) throw new Error(`A server has exited. ${process.lastOutput}`);
  return report[0];
}
