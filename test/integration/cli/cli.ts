/**
 * The command line as its users have it: built as it ships, and run by node as a process of its own. Whatever was started
 * is killed when the test ends, and what the commands left behind is seen.
 */
import { type ChildProcess, spawn } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { engineEnv } from '../../../lib/local/engine/engine.js';
import { endWithParent } from '../../../lib/local/process/end-with-parent.js';
import { built } from '../../support/built.js';
import { type Scene, test as staged } from '../../support/scene.js';
import { until } from '../../support/until.js';
import { type Said, tenure } from './in-process.js';

export interface Ended {
  readonly code: number | null;
  readonly signal: NodeJS.Signals | null;
  readonly out: string;
  readonly err: string;
}

/** The built program. */
export const PROGRAM = built('bin/tenure.ts');

/** One call of `tenure`, under way. */
export class Tenure {
  readonly child: ChildProcess;
  readonly ended: Promise<Ended>;
  out = '';
  err = '';

  constructor(args: readonly string[], env: NodeJS.ProcessEnv, input?: string, program = PROGRAM) {
    this.child = spawn(process.execPath, [program, ...args], { env, stdio: ['pipe', 'pipe', 'pipe'] });
    endWithParent(this.child);
    this.child.stdout!.setEncoding('utf8').on('data', (text: string) => {
      this.out += text;
    });
    this.child.stderr!.setEncoding('utf8').on('data', (text: string) => {
      this.err += text;
    });
    this.child.stdin!.on('error', () => {});
    if (input !== undefined) this.child.stdin!.end(input);
    this.ended = new Promise((resolve) => {
      this.child.once('close', (code, signal) => resolve({ code, signal, out: this.out, err: this.err }));
    });
  }

  get pid(): number {
    return this.child.pid!;
  }

  /** Waits until it has said that; what has ended will not say it any more. */
  async says(text: string, where: 'out' | 'err' = 'err'): Promise<void> {
    const said = () => this[where].includes(text);
    const hasEnded = () => this.child.exitCode !== null || this.child.signalCode !== null;
    await until(`"${text}"`, () => said() || hasEnded());
    if (!said()) await this.ended; // its last words may be on their way
    if (!said()) throw new Error(`It has ended and did not say "${text}", but: ${this.out}${this.err}`);
  }

  /** Kills it. What it should have ended and did not may hold its pipes: the test is to fail for that, not to hang. */
  async stop(): Promise<void> {
    const { child } = this;
    if (child.exitCode === null && child.signalCode === null) {
      const exited = new Promise((resolve) => child.once('exit', resolve));
      child.kill('SIGKILL');
      await exited;
    }
    for (const stream of [child.stdin, child.stdout, child.stderr]) stream?.destroy();
  }

  kill(signal: NodeJS.Signals): void {
    this.child.kill(signal);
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

  start(args: readonly string[], { env = {}, input }: { env?: NodeJS.ProcessEnv; input?: string } = {}): Tenure {
    const tenure = new Tenure(args, { ...this.env, ...env }, input);
    this.scene.afterwards(async () => {
      await tenure.stop();
    });
    return tenure;
  }

  async run(args: readonly string[], options: { env?: NodeJS.ProcessEnv; input?: string } = {}): Promise<Ended> {
    return this.start(args, { input: '', ...options }).ended;
  }

  /** The same in this process, without input: cheaper, for what it says. */
  ask(args: readonly string[], tableName = this.scene.table.tableName): Promise<Said> {
    return tenure(...args, '--table', tableName, '--endpoint', this.scene.table.endpoint);
  }

  /** A file of this test. */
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

/** The lines of a file; none while it is not there. */
export function linesOf(file: string): string[] {
  try {
    return readFileSync(file, 'utf8').split('\n').filter(Boolean);
  } catch {
    return [];
  }
}

/** Whether the process runs: what has ended and was not yet waited for does not. */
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
