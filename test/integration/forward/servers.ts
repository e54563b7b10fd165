/** HTTP servers in this process that share an election in memory, so that their tests need no engine. */
import { once } from 'node:events';
import { createServer, type IncomingMessage, type RequestOptions, request, type ServerResponse } from 'node:http';
import { type AddressInfo, connect, createServer as createTcpServer, type Server, type Socket } from 'node:net';
import { text } from 'node:stream/consumers';
import { afterAll, test as base, beforeAll } from 'vitest';
import * as forward from '../../../lib/forward/index.js';
import * as core from '../../../lib/index.js';
import { Table } from '../../../lib/simulation/election/table.js';
import { startStallFreeClock } from '../../support/stall-free-clock.js';
import { sleep, until } from '../../support/until.js';

const TIMINGS = { leaseMs: 4_000, renewMs: 300, stepDownMs: 200, requestTimeoutMs: 300 };

export type Handler = (req: IncomingMessage, res: ServerResponse, leader: forward.Forwarder) => unknown;

export interface ServerOptions extends forward.ForwardOptions {
  /** `false` for a server that only forwards. */
  work?: false | ((leadership: core.Leadership, leader: forward.Forwarder) => unknown);
  /** The address that it publishes, given its port. */
  address?: (port: number) => string | Promise<string>;
  election?: Partial<core.ElectionOptions>;
  build?: { core: typeof core; forward: typeof forward };
}

export const ok: Handler = (_req, res) => res.end('ok');

/** Like `ignoreStalls()`, which needs the engines. */
export function ignoreOwnStalls(): void {
  let clock: { stop(): void };
  beforeAll(() => {
    clock = startStallFreeClock([]);
  });
  afterAll(() => clock.stop());
}

export class Servers {
  readonly #tables = new Map<string, Table>();
  readonly #cleanups: (() => unknown)[] = [];

  async listen(server: Server): Promise<number> {
    const sockets = new Set<Socket>();
    server.on('connection', (socket) => sockets.add(socket.on('close', () => sockets.delete(socket))));
    this.#cleanups.push(() => {
      for (const socket of sockets) socket.destroy();
      server.close();
    });
    await once(server.listen(0, '127.0.0.1'), 'listening');
    return (server.address() as AddressInfo).port;
  }

  /** Its record is in memory, unless the options have a `client`. */
  election(options: Partial<core.ElectionOptions> = {}, { Election } = core): core.Election {
    const { name = 'shop' } = options;
    const table = this.#tables.get(name) ?? new Table({ now: 0 } as never, () => {});
    this.#tables.set(name, table);
    const send = (operation: string) => async (write: unknown) =>
      operation === 'readFence' ? table.fence : table[operation](operation === 'read' ? false : write);
    const store = new Proxy({}, { get: (_, operation: string) => send(operation) }) as never;
    const election = new Election(
      { name, tableName: 'memory', ...TIMINGS, ...options },
      options.client ? {} : { store },
    );
    this.#cleanups.push(() => election.close());
    return election;
  }

  /** The first server that campaigns leads. `calls` has the paths that its handler has got. */
  async start(handler: Handler, { work, address, election: given, build, ...options }: ServerOptions = {}) {
    const server = createServer();
    const port = await this.listen(server);
    const value = { address: (await address?.(port)) ?? `http://127.0.0.1:${port}` };
    const election = this.election({ ...given, value }, build?.core);
    const leader = (build?.forward ?? forward).forwardToLeader(election, options);
    const calls: string[] = [];
    const errors: core.TenureError[] = [];
    election.on('error', (error) => errors.push(error));
    server.on(
      'request',
      leader.wrap((req, res) => {
        calls.push(req.url!);
        return handler(req, res, leader);
      }),
    );
    if (work !== false) {
      const isFirst = (await election.leader()).holder === undefined;
      void election.run((leadership) => (work ? work(leadership, leader) : leader.serve(leadership)));
      await until('the campaign', () => election.state === (isFirst ? 'leading' : 'standby'));
    }
    return { server, port, election, leader, calls, errors };
  }

  async pair(handler: Handler, options?: ServerOptions) {
    return [await this.start(handler, options), await this.start(handler, options)] as const;
  }

  /** An address for a server behind a link that delays what is sent to it, and that can swallow its answers. */
  behind(link: { delayMs: number; isSilent?: boolean }): ServerOptions['address'] {
    return async (port) => {
      const proxy = createTcpServer((near) => {
        const far = connect(port, '127.0.0.1');
        far.on('error', () => {}).on('data', (data) => link.isSilent || near.write(data));
        near.on('error', () => {}).on('data', (data) => sleep(link.delayMs).then(() => far.write(data)));
        near.on('close', () => far.destroy());
      });
      return `http://127.0.0.1:${await this.listen(proxy)}`;
    };
  }

  async end(): Promise<void> {
    await Promise.all(this.#cleanups.map((cleanup) => cleanup()));
  }
}

export const test = base.extend<{ servers: Servers }>({
  // biome-ignore lint/correctness/noEmptyPattern: vitest reads a fixture's needs from this pattern
  servers: async ({}, use) => {
    const servers = new Servers();
    await use(servers);
    await servers.end();
  },
});

/** Starts a POST on a connection of its own. */
export const open = (port: number, options: RequestOptions = {}) =>
  request({ host: '127.0.0.1', port, method: 'POST', agent: false, ...options }).on('error', () => {});

/** The status is the error's code if the connection breaks. */
async function answerTo(sent: ReturnType<typeof open>) {
  try {
    const [res] = (await once(sent, 'response')) as [IncomingMessage];
    const { statusCode: status, headers } = res;
    return { status, headers, executed: headers['tenure-executed'], body: await text(res) };
  } catch (error) {
    return { status: error.code, headers: {}, executed: undefined, body: '' };
  }
}

export const call = (port: number, { body, ...options }: RequestOptions & { body?: string | Buffer } = {}) =>
  answerTo(open(port, options).end(body));

export const NOT_EXECUTED = { status: 503, executed: 'no', headers: { 'retry-after': '1' } };
