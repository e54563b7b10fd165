/** A shell command that keeps running, as in a terminal of its own. */
import { Subprocess } from '../../../lib/local/process/subprocess.js';
import { until } from '../../support/until.js';
import { ownEnvironment } from './checks.js';

export class Background extends Subprocess {
  constructor(
    readonly command: string,
    cwd: string,
    env: NodeJS.ProcessEnv = {},
  ) {
    // A process group: `npx` starts other processes, and all of them have to end.
    super('sh', ['-c', command], { cwd, env: { ...ownEnvironment(), ...env }, stdin: 'pipe', group: true });
  }

  /** Signals the process group, and waits until it has ended. */
  async stop(signal: NodeJS.Signals): Promise<void> {
    if (!this.isClosed) this.kill(signal);
    await until(`\`${this.command}\` to end after ${signal}`, () => this.isClosed, { limitMs: 60_000 });
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop('SIGKILL');
  }
}

/** Starts a command, waits for its expected output, and stops it gracefully. */
export async function startsAndEnds(
  command: string,
  cwd: string,
  env: NodeJS.ProcessEnv,
  expected: RegExp,
): Promise<void> {
  await using program = new Background(command, cwd, env);
  await program.waitFor(expected);
  await program.stop('SIGTERM');
}
