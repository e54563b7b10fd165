/**
 * Runs the user's command for one term. Each heartbeat extends the command's deadline, and the command is stopped
 * before any other candidate can lead.
 */

import type { Readable } from 'node:stream';
import { isTenureError } from '../../base/errors.js';
import { anySet } from '../../base/latch.js';
import type { Leadership } from '../../candidate/term/leadership.js';
import type { Election } from '../../election/election.js';
import { guardianProcess } from '../../election/guardian/guardian-process.js';
import type { LostReason } from '../../lease/outcome.js';
import { givenEnvironment } from '../../local/process/environment.js';
import { type Deadline, type DeadlineEnforcerClient, deadlineIn, leftUntil } from './deadline-enforcer-client.js';
import { type ExitStatus, exitCodeOf, ProcessGroup } from './process-group.js';
import type { ShutdownSignal } from './shutdown-signals.js';

export interface LeaderCommandOptions {
  readonly command: readonly string[];
  /** The variables that tell the command about its term. Default: none. */
  readonly variablesOf?: (term: number) => NodeJS.ProcessEnv;
  /** The time from SIGTERM to SIGKILL when the lease is lost. */
  readonly graceMs: number;
  /** The time from SIGTERM to SIGKILL after a voluntary stop, during which the lease is renewed. */
  readonly drainMs: number;
  /** How long before the lease expires SIGKILL is sent. The enforcer sends its own after half of this margin. */
  readonly killMs: number;
  /** Receives the command's standard output. Default: the command inherits this process's. */
  readonly onOutput?: ((output: Readable) => void) | undefined;
}

/** How the command ended: it exited by itself, or was stopped with `exitCode` because leadership was lost. */
export type CommandEnd =
  | { readonly ended: ExitStatus; readonly signalToAll: ShutdownSignal | undefined }
  | { readonly lost: LostReason; readonly killed: boolean; readonly exitCode: number };

/** The reasons for which the command may drain. A leader resigns under a running command only at a job's timeout. */
const VOLUNTARY: readonly LostReason[] = ['closed', 'yielded'];

export class LeaderCommand {
  #group: ProcessGroup | undefined;
  #deadline: Deadline | undefined;
  #wasDeclaredDead = false;
  /** Why the current term ended, once it has. */
  #lost: LostReason | undefined;
  #mayDrain = true;

  constructor(
    private readonly election: Pick<Election, 'on'>,
    private readonly enforcer: DeadlineEnforcerClient,
    private readonly options: LeaderCommandOptions,
  ) {
    election.on('office', ({ dead }) => {
      this.#wasDeclaredDead = dead;
    });
    election.on('lost', ({ reason }) => {
      this.#lost = reason;
    });
  }

  /** Gives the command only the grace period when it is stopped, because it has run out of time. */
  skipDrain(): void {
    this.#mayDrain = false;
  }

  /** Sends a signal to the command, if it is running. */
  forward(signal: NodeJS.Signals): void {
    this.#group?.signalCommand(signal);
  }

  /** Kills the command's process group. */
  kill(): void {
    this.#group?.signal('SIGKILL');
  }

  /**
   * Runs the command for one term.
   * @param note receives progress messages
   * @param warn receives messages that `--quiet` must not hide
   * @param variables added to the command's environment
   */
  async run(
    leadership: Leadership,
    note: (sentence: string) => void,
    warn: (sentence: string) => void,
    variables: NodeJS.ProcessEnv = {},
  ): Promise<CommandEnd> {
    const env = { ...givenEnvironment(), ...this.options.variablesOf?.(leadership.term), ...variables };
    const { command, onOutput } = this.options;
    const group = new ProcessGroup(command, env, warn, onOutput && 'output');
    onOutput?.(group.piped.stdout);
    this.#group = group;
    this.#lost = undefined;
    const spare = guardianProcess.killFirst(group.pid);
    const stopListening = this.election.on('heartbeat', () => this.#extendDeadline(group, leadership));
    try {
      // The command must not start until the enforcer has its deadline.
      await Promise.race([this.#extendDeadline(group, leadership), anySet(leadership.signal)]);
      if (!leadership.signal.aborted) {
        note(`running ${this.options.command[0]} (process ${group.pid})`);
        group.start();
      }
      return await this.#waitForEnd(group, leadership, note);
    } finally {
      stopListening();
      this.enforcer.release(group.pid);
      spare();
      this.#group = undefined;
    }
  }

  async #waitForEnd(
    group: ProcessGroup,
    leadership: Leadership,
    note: (sentence: string) => void,
  ): Promise<CommandEnd> {
    const over = anySet(leadership.signal);
    const first = await Promise.race([group.ended, over]);
    // Reading the signal checks the clock, so a command that the enforcer killed does not count as having exited by
    // itself.
    if (first !== undefined && !leadership.signal.aborted) {
      const signalToAll = this.enforcer.signalToAll(group.pid);
      if (group.isAlive()) await group.end(this.options.graceMs);
      return { ended: first, signalToAll: await signalToAll };
    }
    const lost = reasonOf(leadership);
    const drains = this.#mayDrain && VOLUNTARY.includes(lost);
    const limitMs = drains ? this.options.drainMs : Math.min(this.options.graceMs, this.#safeMs(leadership));
    note(
      `${lost === 'resigned' ? '--timeout has elapsed' : `leadership is ending (${lost})`}: ` +
        `${limitMs > 0 ? `SIGTERM, and SIGKILL after ${Math.round(limitMs)} ms` : 'SIGKILL'}`,
    );
    const killed = await group.end((elapsedMs) => Math.min(limitMs, elapsedMs + this.#safeMs(leadership)));
    // SIGKILL has cut something short, even if the command itself has exited. And a killed process may hang in the kernel.
    const exitCode = exitCodeOf(killed ? { code: null, signal: 'SIGKILL' } : await group.ended);
    return { lost: this.#lost ?? lost, killed, exitCode };
  }

  /** How much longer the command may run before another candidate can lead. Each heartbeat extends it. */
  #safeMs(leadership: Leadership): number {
    const { killMs } = this.options;
    const left = leadership.remainingMs();
    if (left > 0) return Math.max(0, left - killMs);
    // Standbys wait out the lease of a revoked term, unless its holder was declared dead.
    if (this.#lost !== 'revoked' || this.#wasDeclaredDead || this.#deadline === undefined) return 0;
    return Math.max(0, leftUntil(this.#deadline) - killMs / 2);
  }

  async #extendDeadline(group: ProcessGroup, leadership: Leadership): Promise<void> {
    const left = leadership.remainingMs();
    if (left <= 0) return;
    this.#deadline = deadlineIn(left - this.options.killMs / 2);
    await this.enforcer.enforce(group.pid, this.#deadline);
  }
}

function reasonOf({ signal }: Leadership): LostReason {
  const { reason } = signal;
  return isTenureError(reason) ? (reason.details.reason as LostReason) : 'expired';
}
