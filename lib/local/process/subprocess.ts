/** The process harness of the engines, the demo, the benchmarks and the tests. */
import { type ChildProcess, type IOType, spawn } from 'node:child_process';
import { EventEmitter, once } from 'node:events';
import { isatty } from 'node:tty';
import { stripVTControlCharacters } from 'node:util';
import { unrefChild } from '../../base/helper-process.js';
import { endWithParent } from './end-with-parent.js';

const WAIT_TIMEOUT_MS = 120_000;

/**
 * In a terminal, children need their own session, so that Ctrl-C reaches only this process, which then stops them.
 * Elsewhere they share ours: Linux divides CPU time between sessions first (autogroup), so ten busy children in their
 * own sessions would leave this process an eleventh of it.
 */
const HAS_TERMINAL = [0, 1, 2].some((descriptor) => isatty(descriptor));

/** How a process exited. Both fields are null if it could not be started. */
export interface Exit {
  readonly code: number | null;
  readonly signal: NodeJS.Signals | null;
}

export interface SubprocessOptions<Message = never> {
  readonly cwd?: string;
  /** The complete environment. Default: that of this process. */
  readonly env?: NodeJS.ProcessEnv;
  /** Default: `ignore`. */
  readonly stdin?: 'pipe' | 'ignore';
  /** Default: `keep`, which collects both streams. `show errors` collects stdout and passes stderr through. */
  readonly output?: keyof typeof OUTPUT_STREAMS;
  /** Keeps only this many characters from the end of the output. Default: all. */
  readonly maxOutputChars?: number;
  /** Starts it in its own session. Default: only if this process has a terminal. */
  readonly detached?: boolean;
  /** Makes it the leader of a process group, and sends signals to the whole group. */
  readonly group?: boolean;
  /** Opens an IPC channel, and receives its messages. */
  readonly onMessage?: (message: Message) => void;
  /** Called once, also if the process could not be started. */
  readonly onExit?: (exit: Exit) => void;
  /** Called if the process cannot be started or signalled. */
  readonly onError?: (error: Error) => void;
}

const OUTPUT_STREAMS = {
  keep: ['pipe', 'pipe'],
  ignore: ['ignore', 'ignore'],
  'show errors': ['pipe', 'inherit'],
} satisfies Record<string, IOType[]>;

/** A child process with its output collected. It never outlives this process. */
export class Subprocess<Message = never, Command = never> {
  readonly child: ChildProcess;
  /** Resolves when the process has exited, after `onExit` has run. */
  readonly exited: Promise<Exit>;
  /** Resolves when the output is complete too. A descendant that has inherited the pipes delays it. */
  readonly closed: Promise<Exit>;
  /** Standard output so far. */
  out = '';
  /** Standard error so far. */
  err = '';
  /** Both streams, in order of arrival. */
  output = '';
  readonly #isGroup: boolean;
  readonly #changes = new EventEmitter().setMaxListeners(0);
  #exit: Exit | undefined;
  #isClosed = false;
  #isPaused = false;
  #endRequested = false;

  constructor(file: string, args: readonly string[], options: SubprocessOptions<Message> = {}) {
    const { cwd, env, stdin = 'ignore', output = 'keep', group = false, onMessage, onExit, onError } = options;
    this.#isGroup = group;
    this.child = spawn(file, args, {
      cwd,
      env,
      detached: group || (options.detached ?? HAS_TERMINAL),
      windowsHide: true,
      stdio: [stdin, ...OUTPUT_STREAMS[output], ...(onMessage ? (['ipc'] as const) : [])],
    });
    endWithParent(this.child, { group });
    this.#collect('out', options.maxOutputChars);
    this.#collect('err', options.maxOutputChars);
    this.child.stdin?.on('error', () => {});
    this.child.on('message', (message) => onMessage?.(message as Message));
    this.exited = new Promise((resolve) => {
      const exit = (code: number | null, signal: NodeJS.Signals | null) => {
        if (this.#exit !== undefined) return;
        this.#exit = { code, signal };
        this.#isPaused = false;
        onExit?.(this.#exit);
        resolve(this.#exit);
      };
      this.child.once('exit', exit);
      this.child.on('error', (error) => {
        onError?.(error);
        if (this.child.pid === undefined) exit(null, null);
      });
    });
    this.closed = new Promise((resolve) => {
      this.child.once('close', () => {
        this.#isClosed = true;
        this.#changes.emit('change');
        resolve(this.exited);
      });
    });
  }

  /** 0 if the process could not be started. */
  get pid(): number {
    return this.child.pid ?? 0;
  }

  /** Undefined while the process is alive. */
  get exit(): Exit | undefined {
    return this.#exit;
  }

  get isAlive(): boolean {
    return this.#exit === undefined;
  }

  get isClosed(): boolean {
    return this.#isClosed;
  }

  get isPaused(): boolean {
    return this.#isPaused;
  }

  /** Whether {@link end} was called, which distinguishes a requested exit from a crash. */
  get endRequested(): boolean {
    return this.#endRequested;
  }

  /** The last lines of the output, phrased for an error message. */
  get lastOutput(): string {
    return tailOf(this.output);
  }

  /**
   * Waits until the output contains `expected`.
   * @throws Error that quotes the output, if the output ends first or two minutes pass
   */
  async waitFor(expected: string | RegExp, stream: 'out' | 'err' | 'output' = 'output'): Promise<RegExpExecArray> {
    const pattern = typeof expected === 'string' ? new RegExp(expected.replace(/[^\w\s]/g, '\\$&')) : expected;
    const timeout = AbortSignal.timeout(WAIT_TIMEOUT_MS);
    for (;;) {
      const match = pattern.exec(this[stream]);
      if (match !== null) return match;
      if (this.#isClosed || timeout.aborted) {
        throw new Error(`\`${this.child.spawnargs.join(' ')}\` did not print "${expected}". ${this.lastOutput}`);
      }
      await once(this.#changes, 'change', { signal: timeout }).catch(() => {});
    }
  }

  /** Sends an IPC message. It is dropped if the process has exited. */
  send(command: Command): void {
    if (this.child.connected) this.child.send(command as object, () => {});
  }

  /** Sends a signal, without waiting for its effect. */
  kill(signal: NodeJS.Signals): void {
    // A failed spawn has no pid, and a signal to pid 0 would reach our own process group.
    if (this.pid <= 0) return;
    if (!this.#isGroup) return void this.child.kill(signal);
    try {
      process.kill(-this.pid, signal);
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'ESRCH') throw error;
    }
  }

  /** Sends SIGSTOP. */
  pause(): void {
    if (!this.isAlive || this.#isPaused) return;
    this.#isPaused = true;
    this.kill('SIGSTOP');
  }

  /** Sends SIGCONT. */
  resume(): void {
    if (!this.#isPaused) return;
    this.#isPaused = false;
    this.kill('SIGCONT');
  }

  /** Sends a signal, and resolves when the process has exited. Idempotent. */
  async end(signal: NodeJS.Signals = 'SIGKILL'): Promise<Exit> {
    this.#endRequested = true;
    // A stopped process handles other signals only after SIGCONT.
    if (signal !== 'SIGKILL') this.resume();
    this.kill(signal);
    return this.exited;
  }

  /** Stops the process and its pipes from keeping our event loop alive. */
  unref(): void {
    unrefChild(this.child);
  }

  #collect(stream: 'out' | 'err', maxChars: number | undefined): void {
    const append = (kept: string, text: string) => (maxChars ? (kept + text).slice(-maxChars) : kept + text);
    this.child[`std${stream}`]?.setEncoding('utf8').on('data', (text: string) => {
      this[stream] = append(this[stream], text);
      this.output = append(this.output, text);
      this.#changes.emit('change');
    });
  }
}

/** Formats an exit as `SIGKILL` or `exit code 1`. */
export const describeExit = ({ code, signal }: Exit): string => signal ?? `exit code ${code}`;

/** The last lines of a program's output, without colours, phrased for an error message. */
export function tailOf(output: string): string {
  const tail = stripVTControlCharacters(output).trim().split('\n').slice(-25).join('\n');
  return tail === '' ? 'It printed nothing.' : `Its last output:\n${tail}`;
}
