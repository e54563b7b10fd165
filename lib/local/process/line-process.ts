/** A program of this package, run as a user would run it, and known by the lines that it prints. It never outlives this process. */
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { createInterface } from 'node:readline';
import { engineEnv } from '../engine/client.js';
import { DETACHED, endWithParent } from './end-with-parent.js';
import { runnable } from './runnable.js';

export class LineProcess {
  /** What it has printed. */
  readonly lines: string[] = [];
  /** It was killed by {@link kill}: any other end is a failure. */
  isKilled = false;
  readonly #child: ChildProcess;
  readonly #closed: Promise<unknown>;
  #errors = '';

  /** @param endpoint the engine that a plain `new DynamoDBClient({})` of the process reaches */
  constructor(program: string, args: readonly string[], endpoint: string) {
    const env = { ...process.env, ...engineEnv(endpoint) };
    const child = spawn(process.execPath, [runnable(program), ...args], {
      detached: DETACHED,
      stdio: ['ignore', 'pipe', 'pipe'],
      env,
    });
    this.#child = child;
    this.#closed = once(child, 'close').catch(() => {});
    endWithParent(child);
    createInterface(child.stdout).on('line', (line) => this.lines.push(line));
    child.stderr.setEncoding('utf8').on('data', (text: string) => {
      this.#errors += text;
    });
  }

  get pid(): number {
    return this.#child.pid ?? 0;
  }

  /** Why it runs no more, if nobody has killed it. */
  get failure(): string | undefined {
    const { exitCode, signalCode } = this.#child;
    if (this.isKilled || (exitCode === null && signalCode === null)) return undefined;
    return `process ${this.pid} ended by itself (${signalCode ?? `exit code ${exitCode}`}): ${this.#errors.trim()}`;
  }

  /** SIGKILL. Resolves when it has gone. */
  async kill(): Promise<void> {
    this.isKilled = true;
    this.#child.kill('SIGKILL');
    await this.#closed;
  }
}
