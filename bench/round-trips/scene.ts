/** The objects and processes with which a call is prepared and made. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import type { DynamoDBClient } from '@aws-sdk/client-dynamodb';
import { Election, type Leadership } from '../../lib/index.js';
import { engineEnv } from '../../lib/local/engine/client.js';
import { endWithParent } from '../../lib/local/process/end-with-parent.js';
import { Cluster } from '../../lib/tasks/cluster/index.js';
import { Workforce } from '../../lib/tasks/workforce/index.js';
import { ROOT } from '../setup.js';

export const POOL = 'shop/sums';

/** One process's use of the library. It closes all that it has opened, the last first. */
export class Library implements AsyncDisposable {
  readonly #opened: AsyncDisposable[] = [];
  #cluster: Cluster | undefined;

  constructor(readonly table: { readonly client: DynamoDBClient; readonly tableName: string }) {}

  keep<T extends AsyncDisposable>(opened: T): T {
    this.#opened.push(opened);
    return opened;
  }

  election(name = 'billing'): Election {
    return this.keep(new Election({ name, ...this.table }));
  }

  async lead(): Promise<Leadership> {
    return this.keep(await this.election().campaign());
  }

  cluster(): Cluster {
    this.#cluster ??= this.keep(new Cluster({ name: 'shop', ...this.table }));
    return this.#cluster;
  }

  /** The pool already knows its lanes, as it does after its first call. */
  async pool(): Promise<Workforce> {
    const tableName = `${this.table.tableName}-work`;
    const pool = this.keep(new Workforce({ cluster: this.cluster(), name: 'sums', tableName }));
    await pool.context.ensureLanes();
    return pool;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const opened of this.#opened.splice(0).reverse()) await opened[Symbol.asyncDispose]();
  }
}

interface ProgramSettings {
  /** The path of the bundled command. */
  readonly command: string;
  readonly endpoint: string;
  readonly tableName: string;
  /** Has the ids of the running processes. */
  readonly pids: Set<number>;
}

/** Starts the command, the agent and Python. */
export class Programs implements AsyncDisposable {
  readonly #stops: (() => Promise<unknown>)[] = [];
  #agentUrl = '';

  constructor(private readonly settings: ProgramSettings) {}

  tenure(args: readonly string[], input = ''): Promise<void> {
    return this.#run(process.execPath, [this.settings.command, ...args], input);
  }

  async startAgent(...flags: string[]): Promise<void> {
    const args = ['agent', '--port', '0', '--no-token', '--json', ...flags];
    const agent = this.#start(process.execPath, [this.settings.command, ...args]);
    const exited = once(agent, 'exit');
    this.#stops.push(() => (agent.kill('SIGKILL') ? exited : Promise.resolve()));
    const errors = text(agent.stderr);
    const [line] = await Promise.race([once(agent.stdout, 'data'), exited]);
    if (agent.exitCode !== null) throw new Error(`The agent has not started: ${await errors}`);
    this.#agentUrl = JSON.parse(`${line}`).url;
  }

  /** Sends a request to the agent. */
  async post(path: string, body: object): Promise<void> {
    const response = await fetch(this.#agentUrl + path, {
      headers: { 'content-type': 'application/json' },
      method: 'POST',
      body: JSON.stringify(body),
    });
    const answer = await response.text();
    if (!response.ok) throw new Error(`${path} failed: ${answer}`);
  }

  /** Runs statements that can use `tenure` and the agent's `url`. */
  python(statements: string): Promise<void> {
    return this.#run('python3', ['-B', '-'], `import tenure\nurl = "${this.#agentUrl}"\n${statements}\n`);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const stop of this.#stops) await stop();
  }

  async #run(program: string, args: readonly string[], input: string): Promise<void> {
    const child = this.#start(program, args);
    child.stdin.end(input);
    child.stdout.resume();
    const [errors, [code]] = await Promise.all([text(child.stderr), once(child, 'exit')]);
    if (code !== 0) throw new Error(`${args.join(' ')} exited with ${code}: ${errors}`);
  }

  #start(program: string, args: readonly string[]) {
    const { endpoint, tableName, pids } = this.settings;
    const env = {
      ...process.env,
      ...engineEnv(endpoint),
      TENURE_TABLE: tableName,
      PYTHONPATH: join(ROOT, 'clients/python/src'),
    };
    const child = spawn(program, args, { env });
    endWithParent(child);
    pids.add(child.pid!);
    return child.once('exit', () => pids.delete(child.pid!));
  }
}
