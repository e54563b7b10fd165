/** A shell command that keeps running, as in a terminal of its own. */
import { type ChildProcess, spawn } from 'node:child_process';
import { endWithParent } from '../../../lib/local/process/end-with-parent.js';
import { until } from '../../support/until.js';
import { ownEnvironment } from './checks.js';

export class Background {
  /** Standard output and standard error so far. */
  output = '';
  readonly #child: ChildProcess;
  #hasEnded = false;

  constructor(
    readonly command: string,
    cwd: string,
    env: NodeJS.ProcessEnv = {},
  ) {
    // A process group of its own: `npx` starts other processes, and all of them have to end.
    this.#child = spawn('sh', ['-c', command], { cwd, env: { ...ownEnvironment(), ...env }, detached: true });
    endWithParent(this.#child);
    for (const stream of [this.#child.stdout!, this.#child.stderr!]) {
      stream.setEncoding('utf8').on('data', (text: string) => {
        this.output += text;
      });
    }
    this.#child.once('close', () => {
      this.#hasEnded = true;
    });
  }

  /** Waits for the output to match. Fails if the command ends first. */
  async prints(expected: RegExp): Promise<RegExpExecArray> {
    await until(`${expected}`, () => expected.test(this.output) || this.#hasEnded).catch(() => {});
    const match = expected.exec(this.output);
    if (match === null) throw new Error(`\`${this.command}\` did not print ${expected}:\n${this.output}`);
    return match;
  }

  /** Signals the process group, and waits until it has ended. */
  async stop(signal: NodeJS.Signals): Promise<void> {
    try {
      if (!this.#hasEnded) process.kill(-this.#child.pid!, signal);
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'ESRCH') throw error;
    }
    await until(`\`${this.command}\` to end after ${signal}`, () => this.#hasEnded, { limitMs: 60_000 });
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop('SIGKILL');
  }
}

/** Starts a command, waits for what it should print, and ends it as a deploy would. */
export async function startsAndEnds(
  command: string,
  cwd: string,
  env: NodeJS.ProcessEnv,
  expected: RegExp,
): Promise<void> {
  await using program = new Background(command, cwd, env);
  await program.prints(expected);
  await program.stop('SIGTERM');
}
