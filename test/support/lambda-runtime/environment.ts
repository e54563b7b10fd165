/** One execution environment: AWS's emulator and runtime client in a PID namespace, frozen between invocations. */
import { randomUUID } from 'node:crypto';
import { Agent } from 'node:http';
import { tryParseJson } from '../../../lib/base/json-text.js';
import { guarded } from '../../../lib/base/thrown.js';
import { freePort } from '../../../lib/local/engine/server.js';
import { Subprocess } from '../../../lib/local/process/subprocess.js';
import { BELOW_INIT, descendantsOf } from '../container.js';
import { forward } from '../fault-proxy.js';
import { until } from '../until.js';
import type { Runtime } from './install.js';

/** Without an address, the emulator would listen on all of them. */
const HOST = '127.0.0.1';
const INVOKE = { method: 'POST', url: '/2015-03-31/functions/function/invocations', headers: {} };

export interface Code {
  /** The command of the runtime client. */
  readonly client: readonly string[];
  readonly folder: string;
  /** Such as `index.handler`. */
  readonly handler: string;
  readonly variables: Readonly<Record<string, string>>;
}

export class Environment {
  /** The emulator's response to each invocation that has ended: the handler's result, an error, or a text. */
  readonly responses: unknown[] = [];
  isBusy = false;
  readonly #started: Promise<URL>;
  #namespace: Subprocess | undefined;

  constructor(runtime: Runtime, code: Code) {
    this.#started = this.#start(runtime, code);
  }

  /** What the function and the emulator have printed. */
  get log(): string {
    return this.#namespace?.output ?? '';
  }

  /** The host's ids of the function's processes. The first two in the namespace are its init and the emulator. */
  get processes(): number[] {
    return this.#namespace?.isAlive ? descendantsOf(this.#namespace.pid).slice(2) : [];
  }

  async invoke(event: unknown): Promise<unknown> {
    this.isBusy = true;
    const url = await this.#started;
    this.#signal('SIGCONT');
    const { body } = await forward(url, new Agent(), INVOKE, Buffer.from(JSON.stringify(event)));
    this.#signal('SIGSTOP');
    const response = tryParseJson(`${body}`) ?? `${body}`;
    this.responses.push(response);
    this.isBusy = false;
    return response;
  }

  async end(): Promise<void> {
    await this.#started.catch(() => {}); // the invocation reports it
    await this.#namespace?.end();
  }

  async #start({ emulator }: Runtime, { client, folder, handler, variables }: Code): Promise<URL> {
    const [api, front] = [`${HOST}:${await freePort(HOST)}`, `${HOST}:${await freePort(HOST)}`];
    const addresses = ['--runtime-api-address', api, '--runtime-interface-emulator-address', front];
    const env = {
      ...variables,
      PATH: process.env.PATH,
      HOME: folder,
      LAMBDA_TASK_ROOT: folder,
      AWS_LAMBDA_LOG_STREAM_NAME: `[$LATEST]${randomUUID().replaceAll('-', '')}`,
    };
    const command = [emulator, '--log-level', 'error', ...addresses, ...client, handler];
    this.#namespace = new Subprocess('unshare', [...BELOW_INIT, ...command], { cwd: folder, env });
    const url = new URL(`http://${front}`);
    const probe = () => forward(url, new Agent(), { method: 'GET', url: '/', headers: {} }, Buffer.alloc(0));
    await until('the emulator to listen', () => !this.#namespace?.isAlive || probe());
    if (!this.#namespace.isAlive) throw new Error(`The emulator did not start. ${this.#namespace.lastOutput}`);
    return url;
  }

  #signal(signal: NodeJS.Signals): void {
    for (const pid of this.processes) guarded(() => process.kill(pid, signal)); // it may have just ended
  }
}
