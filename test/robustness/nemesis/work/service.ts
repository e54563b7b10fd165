/** A service that runs commands through `tenure`, and the records that those commands leave in its folder. */
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Subprocess } from '../../../../lib/local/process/subprocess.js';
import { sleep } from '../../../support/until.js';
import { type Stop, stopService } from './supervisors.js';
import { waitFor } from './workload.js';

/**
 * What a command does when it is signalled, which is also its key. None ignores the signal, because such a command is
 * documented to run again although it has finished.
 */
export const REACTIONS = ['exits-with-0', 'dies'] as const;
export type Reaction = (typeof REACTIONS)[number];

/** It cannot finish before the stop, so its end never races with the signals. */
const COMMAND = `
key=\${TENURE_TASK_KEY:-exits-with-0}
[ "$key" = dies ] || trap 'exit 0' INT TERM
echo $$ >> "$key.starts"
until [ -e may-finish ]; do sleep 0.05; done
echo $$ >> "$key.finishes"
`;

export interface ServiceOptions {
  /** The bundled `tenure` command. */
  readonly program: string;
  readonly env: NodeJS.ProcessEnv;
  readonly leaseMs: number;
  readonly stop: Stop;
  /** How long the commands work before the stop, and again after it. */
  readonly workMs: number;
  readonly signal: AbortSignal;
}

export class Service {
  readonly #folder = mkdtempSync(join(tmpdir(), 'tenure-nemesis-'));
  #process: Subprocess | undefined;

  constructor(private readonly options: ServiceOptions) {}

  /** @param args those of `tenure`, without the command */
  start(args: readonly string[]): void {
    const { program, env, leaseMs } = this.options;
    const all = [program, ...args, '--lease', `${leaseMs}ms`, '--', 'sh', '-c', COMMAND];
    this.#process = new Subprocess(process.execPath, all, { cwd: this.#folder, env, group: true });
  }

  /** Stops the service while these commands run, and lets those that survive finish. */
  async stopDuring(keys: readonly Reaction[]): Promise<void> {
    const { stop, workMs, signal } = this.options;
    const tenure = this.#process!;
    const commands = () => keys.flatMap((key) => this.#pids(`${key}.starts`).slice(-1));
    await waitFor('the commands to start', () => !tenure.isAlive || commands().length === keys.length, signal);
    await sleep(workMs);
    if (!tenure.isAlive) throw new Error(`The service ended before it was stopped. ${tenure.lastOutput}`);
    stopService(stop, tenure.pid, commands());
    await sleep(workMs);
    writeFileSync(join(this.#folder, 'may-finish'), '');
    await waitFor(`the service to end after a signal to ${stop.name}`, () => !tenure.isAlive, signal);
  }

  recordOf(key: Reaction): { starts: number; finishes: number } {
    return { starts: this.#pids(`${key}.starts`).length, finishes: this.#pids(`${key}.finishes`).length };
  }

  async close(): Promise<void> {
    if (this.#process?.isAlive) await this.#process.end();
    rmSync(this.#folder, { recursive: true, force: true });
  }

  #pids(name: string): number[] {
    const file = join(this.#folder, name);
    return existsSync(file) ? readFileSync(file, 'utf8').split('\n').filter(Boolean).map(Number) : [];
  }
}
