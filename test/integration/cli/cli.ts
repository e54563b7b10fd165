/** Runs the built CLI as a child process. Every process is killed when its test ends. */

import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { engineEnv } from '../../../lib/local/engine/engine.js';
import { Subprocess } from '../../../lib/local/process/subprocess.js';
import { built, stallFreeEnv } from '../../support/built.js';
import { type Scene, test as staged } from '../../support/scene.js';
import { type CliResult, tenure } from './in-process.js';

export interface Ended {
  readonly code: number | null;
  readonly signal: NodeJS.Signals | null;
  readonly out: string;
  readonly err: string;
}

/** The built program. */
export const PROGRAM = built('bin/tenure.ts');

/** Commands that compete for leases, or that tests pause. All others run on the stall-free clock. */
const IN_REAL_TIME = new Set(['run', 'work', 'serve', 'console', 'dev']);

/** A running `tenure` process. */
export class Tenure extends Subprocess {
  readonly ended: Promise<Ended> = this.closed.then((exit) => ({ ...exit, out: this.out, err: this.err }));

  constructor(args: readonly string[], env: NodeJS.ProcessEnv, input?: string | Buffer, program = PROGRAM) {
    super(process.execPath, [program, ...args], { env, stdin: 'pipe', detached: false });
    if (input !== undefined) this.child.stdin!.end(input);
  }

  /** Waits for a message, by default on standard error. */
  async waitForOutput(text: string, where: 'out' | 'err' = 'err'): Promise<void> {
    await this.waitFor(text, where);
  }

  /** Kills it and closes its pipes. A leaked descendant may hold them, which should fail the test instead of hanging it. */
  async stop(): Promise<void> {
    await this.end();
    for (const stream of this.child.stdio) stream?.destroy();
  }
}

/** `tenure` on the scene's table. */
export class Cli {
  readonly #folder = mkdtempSync(join(tmpdir(), 'tenure-cli-files-'));

  constructor(private readonly scene: Scene) {
    scene.afterwards(() => rmSync(this.#folder, { recursive: true, force: true }));
  }

  get env(): NodeJS.ProcessEnv {
    const { endpoint, tableName } = this.scene.table;
    const { NO_COLOR: _, ...env } = process.env;
    return { ...env, ...engineEnv(endpoint), TENURE_TABLE: tableName };
  }

  start(
    args: readonly string[],
    { env = {}, input }: { env?: NodeJS.ProcessEnv; input?: string | Buffer } = {},
  ): Tenure {
    const clock = args.some((arg) => IN_REAL_TIME.has(arg)) ? {} : stallFreeEnv(this.scene.table.endpoint);
    const tenure = new Tenure(args, { ...this.env, ...clock, ...env }, input);
    this.scene.afterwards(async () => {
      await tenure.stop();
    });
    return tenure;
  }

  async run(
    args: readonly string[],
    options: { env?: NodeJS.ProcessEnv; input?: string | Buffer } = {},
  ): Promise<Ended> {
    return this.start(args, { input: '', ...options }).ended;
  }

  /** Runs the CLI in this process, without input. Faster, when only the output matters. */
  runInProcess(args: readonly string[], tableName = this.scene.table.tableName): Promise<CliResult> {
    return tenure(...args, '--table', tableName, '--endpoint', this.scene.table.endpoint);
  }

  /** A path in this test's temporary folder. */
  file(name: string): string {
    return join(this.#folder, name);
  }
}

export const test = staged.extend<{ stream: boolean; cli: Cli }>({
  stream: true,
  cli: async ({ scene }, use) => {
    await use(new Cli(scene));
  },
});

/** The lines of a file, or none if it does not exist. */
export function linesOf(file: string): string[] {
  try {
    return readFileSync(file, 'utf8').split('\n').filter(Boolean);
  } catch {
    return [];
  }
}

/** Whether the process is running. A zombie is not. */
export function isAlive(pid: number): boolean {
  try {
    process.kill(pid, 0);
  } catch {
    return false;
  }
  try {
    return !/^\d+ \(.*\) [ZX]/s.test(readFileSync(`/proc/${pid}/stat`, 'utf8'));
  } catch {
    return process.platform !== 'linux';
  }
}
