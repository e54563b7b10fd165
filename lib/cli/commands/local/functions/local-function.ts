/** A Lambda function on this machine. Each of its execution environments is a process group. */
import { createInterface } from 'node:readline';
import { formatDuration } from '../../../../base/durations.js';
import { describeExit, Subprocess } from '../../../../local/process/subprocess.js';

/** Windows has neither process groups nor SIGSTOP. */
const CAN_FREEZE = process.platform !== 'win32';

export interface Invocation {
  readonly event: unknown;
  readonly deadlineAt: number;
}

/** The end of the init phase or of an invocation. */
export interface Reply {
  /** The work may send messages of its own. */
  readonly isReply: true;
  readonly result?: unknown;
}

export interface FunctionOptions {
  /** The runtime's program. */
  readonly runtime: string;
  /** The folder with `index.mjs`. */
  readonly folder: string;
  readonly env: NodeJS.ProcessEnv;
  readonly timeoutMs: number;
  /** The port for a debugger, which could not attach to a frozen process. */
  readonly inspect?: number | undefined;
  readonly onStart: (pid: number) => void;
  readonly onOutput: (pid: number, line: string) => void;
  /** Called after the last output of a process that was not ended by {@link LocalFunction.endEnvironments}. */
  readonly onEnd: (pid: number, how: string) => void;
}

export class LocalFunction {
  readonly #environments = new Set<Environment>();
  #isStopped = false;

  constructor(private readonly options: FunctionOptions) {}

  get isRunning(): boolean {
    return [...this.#environments].some(({ isIdle }) => !isIdle);
  }

  /** Starts an environment without invoking it. @returns whether the bundle has loaded */
  async warmUp(): Promise<boolean> {
    const environment = await this.#coldStart();
    environment?.freeze();
    return environment !== undefined;
  }

  /** Uses an idle environment, or else a new one. @returns the handler's result, or undefined after any failure */
  async invoke(event: unknown): Promise<unknown> {
    const environment = [...this.#environments].find(({ isIdle }) => isIdle) ?? (await this.#coldStart());
    return environment?.invoke(event);
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    await this.endEnvironments();
  }

  /** Kills each process with its children. */
  async endEnvironments(): Promise<void> {
    await Promise.all([...this.#environments].map((environment) => environment.stop()));
  }

  async #coldStart(): Promise<Environment | undefined> {
    if (this.#isStopped) return undefined;
    const environment: Environment = new Environment(this.options, () => this.#environments.delete(environment));
    this.#environments.add(environment);
    return (await environment.nextReply()) && environment;
  }
}

/** How long to wait for the output of a process that has ended. A daemon that has left its group may hold the pipes. */
const LAST_OUTPUT_MS = 500;

class Environment {
  isIdle = false;
  readonly #process: Subprocess<Reply | null, Invocation>;
  #onReply: ((reply: Reply | undefined) => void) | undefined;
  #hasTimedOut = false;

  constructor(
    private readonly options: FunctionOptions,
    onExit: () => void,
  ) {
    const inspect = options.inspect ? [`--inspect=127.0.0.1:${options.inspect}`] : [];
    this.#process = new Subprocess(process.execPath, ['--enable-source-maps', ...inspect, options.runtime], {
      cwd: options.folder,
      env: options.env,
      group: CAN_FREEZE,
      maxOutputChars: 1,
      onMessage: (message) => message?.isReply && this.#onReply?.(message),
      onExit,
    });
    const { pid, child } = this.#process;
    for (const input of [child.stdout, child.stderr]) {
      if (input) createInterface({ input }).on('line', (line) => options.onOutput(pid, line));
    }
    options.onStart(pid);
    void this.#cleanUpAfterExit();
  }

  /** Kills the process if it does not reply within the timeout. @returns undefined if it has ended */
  async nextReply(): Promise<Reply | undefined> {
    const timer = setTimeout(() => {
      this.#hasTimedOut = true;
      this.#signal('SIGKILL');
    }, this.options.timeoutMs);
    const reply = await new Promise<Reply | undefined>((resolve) => {
      this.#onReply = resolve;
    });
    clearTimeout(timer);
    return reply;
  }

  async invoke(event: unknown): Promise<unknown> {
    this.isIdle = false;
    if (CAN_FREEZE) this.#signal('SIGCONT');
    this.#process.send({ event, deadlineAt: Date.now() + this.options.timeoutMs });
    const reply = await this.nextReply();
    if (reply) this.freeze();
    return reply?.result;
  }

  freeze(): void {
    if (CAN_FREEZE && !this.options.inspect) this.#signal('SIGSTOP');
    this.isIdle = true;
  }

  async stop(): Promise<void> {
    await this.#process.end().catch(() => {});
  }

  async #cleanUpAfterExit(): Promise<void> {
    const { pid, exited, closed, child } = this.#process;
    const exit = await exited;
    this.#signal('SIGKILL'); // the work's children
    const timer = setTimeout(() => {
      for (const pipe of child.stdio) pipe?.destroy();
    }, LAST_OUTPUT_MS);
    await closed;
    clearTimeout(timer);
    const timeout = `was killed at its timeout of ${formatDuration(this.options.timeoutMs)}`;
    if (!this.#process.endRequested)
      this.options.onEnd(pid, this.#hasTimedOut ? timeout : `ended with ${describeExit(exit)}`);
    this.#onReply?.(undefined);
  }

  #signal(signal: NodeJS.Signals): void {
    try {
      this.#process.kill(signal);
    } catch {
      // macOS refuses to signal a group that has only zombies.
    }
  }
}
