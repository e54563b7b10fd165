/** Three server processes behind nginx, and their client. The tests and the benchmark share it. */
import { randomUUID } from 'node:crypto';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { DynamoDBClient } from '@aws-sdk/client-dynamodb';
import { DynamoDBDocumentClient, paginateQuery } from '@aws-sdk/lib-dynamodb';
import { freePort } from '../../../../lib/local/engine/server.js';
import { hostMs } from '../../../../lib/local/process/host-clock.js';
import { describeExit } from '../../../../lib/local/process/subprocess.js';
import { SupervisedProcess } from '../../../../lib/local/process/supervised-process.js';
import { until } from '../../../support/until.js';
import type { History } from './checker.js';
import { Client, PER_SECOND } from './client.js';
import { Nginx } from './nginx.js';
import type { Commit, Interval, ServerReport, ServerSettings, ServerTask } from './server-program.js';

export const SERVER_PROGRAM = 'test/integration/forward/fleet/server-program.ts';

/** Several times as many requests as run at once on a leader that keeps up with the load. */
const MAX_RUNNING = 12;

export interface FleetOptions extends ServerSettings {
  /** The path of {@link SERVER_PROGRAM}, or of its build. */
  readonly program: string;
  /** The servers reach the table at `endpoint`, and the fleet reads it with `client`. */
  readonly table: { readonly tableName: string; readonly endpoint: string; readonly client: DynamoDBClient };
}

export interface Server {
  readonly port: number;
  readonly process: SupervisedProcess<ServerReport, never>;
}

export class Fleet implements AsyncDisposable {
  readonly client: Client;
  /** The servers that nginx knows, oldest first. */
  servers: readonly Server[] = [];
  /** When a server's event loop stood still for long enough that a promise may have lapsed. */
  readonly freezes: Interval[] = [];
  readonly #name = `shop-${randomUUID()}`;
  readonly #started: Server[] = [];
  readonly #journal: string;
  #latest: { readonly term: number; readonly server: Server } | undefined;

  private constructor(
    private readonly options: FleetOptions,
    private readonly folder: string,
    private readonly nginx: Nginx,
  ) {
    this.client = new Client(nginx.port, options.tls);
    this.#journal = join(folder, 'journal');
    writeFileSync(this.#journal, '');
  }

  /** Resolves when one of the servers leads. The client has sent nothing yet. */
  static async start(options: FleetOptions): Promise<Fleet> {
    const folder = mkdtempSync(join(tmpdir(), 'tenure-fleet-'));
    const fleet = new Fleet(options, folder, await Nginx.in(folder, options.tls));
    try {
      await fleet.#balance(await Promise.all([1, 2, 3].map(() => fleet.#startServer())));
      await fleet.untilTermAfter(0);
      return fleet;
    } catch (error) {
      await fleet[Symbol.asyncDispose]();
      throw error;
    }
  }

  /** The latest term that a server has served. */
  get term(): number {
    return this.#latest?.term ?? 0;
  }

  /** The server of that term. */
  get leader(): Server {
    return this.#latest!.server;
  }

  async untilTermAfter(term: number): Promise<void> {
    await until(`a leader after term ${term}`, () => this.term > term);
  }

  /**
   * Starts a load that pauses while the leader has a backlog. Its saves are sent one at a time, so on an engine that needs
   * over 50 ms for each, a fixed rate queues more work than any drain or hold covers. Held requests do not pause it.
   */
  startLoadWithinCapacity(): void {
    this.client.startLoad(PER_SECOND, () => this.#countRunning() < MAX_RUNNING);
  }

  /** Waits until requests that are sent from now on have succeeded, several for each server. Needs the load. */
  async untilServing(): Promise<void> {
    const now = hostMs();
    const succeeded = () => this.client.outcomes.filter(({ from, status }) => from > now && status === 200);
    await until('requests to succeed', () => succeeded().length >= 12);
  }

  /**
   * One step of a rolling deployment: a new server takes the old one's place in nginx, and the old one gets SIGTERM.
   * @throws Error unless the old one then exits with 0
   */
  async replace(old: Server): Promise<void> {
    await this.#balance([...this.servers.filter((server) => server !== old), await this.#startServer()]);
    old.process.kill('SIGTERM');
    const exit = await until('the old server to exit', () => old.process.exit);
    if (exit.code !== 0) throw new Error(`A server has ended with ${describeExit(exit)}. ${old.process.lastOutput}`);
    await this.untilServing();
  }

  /** A request's id for each start of its handler. */
  starts(): string[] {
    return readFileSync(this.#journal, 'utf8').split('\n').slice(0, -1);
  }

  /**
   * Stops the load, and collects the evidence.
   * @throws Error if a server has crashed by itself
   */
  async finish(): Promise<History> {
    await this.client.stopLoad();
    const crashed = this.servers.find(({ process }) => !process.isAlive && !process.endRequested);
    if (crashed !== undefined) throw new Error(`A server has crashed. ${crashed.process.lastOutput}`);
    const { client, tableName } = this.options.table;
    const query = {
      TableName: tableName,
      KeyConditionExpression: 'pk = :pk',
      ExpressionAttributeValues: { ':pk': this.#name },
      ConsistentRead: true,
    };
    const commits: Commit[] = [];
    for await (const { Items } of paginateQuery({ client: DynamoDBDocumentClient.from(client) }, query))
      commits.push(...(Items as Commit[]));
    return { outcomes: this.client.outcomes, starts: this.starts(), commits };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all([
      this.client.stopLoad(),
      this.nginx.stop(),
      ...this.#started.map(({ process }) => process.end()),
    ]);
    rmSync(this.folder, { recursive: true, force: true });
  }

  /** The requests whose handler has started, and that have no outcome yet. */
  #countRunning(): number {
    const answered = new Set(this.client.outcomes.map(({ id }) => id));
    return this.starts().filter((id) => !answered.has(id)).length;
  }

  async #balance(servers: readonly Server[]): Promise<void> {
    this.servers = servers;
    await this.nginx.balance(servers.map(({ port }) => port));
  }

  async #startServer(): Promise<Server> {
    const { program, table, ...settings } = this.options;
    const { tableName, endpoint } = table;
    const port = await freePort('127.0.0.1');
    const task: ServerTask = { ...settings, name: this.#name, tableName, port, journal: this.#journal };
    let isListening = false;
    const onReport = (report: ServerReport): void => {
      if (report.is === 'listening') isListening = true;
      else if (report.is === 'frozen') this.freezes.push(report);
      else if (report.term > this.term) this.#latest = { term: report.term, server };
    };
    const server: Server = { port, process: new SupervisedProcess({ program, task, endpoint, onReport }) };
    this.#started.push(server);
    await until('a server to listen', () => isListening || server.process.isClosed);
    if (!isListening) throw new Error(`A server has not started. ${server.process.lastOutput}`);
    return server;
  }
}
