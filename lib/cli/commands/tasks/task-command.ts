/**
 * The user's command for one task: its payload comes in on standard input, and what it prints is the result. It ends with the task:
 * before any other worker may begin it, all processes of its group are dead.
 */
import { realClock, sleep } from '../../../base/clock.js';
import { anySet, firstOf, Latch } from '../../../base/latch.js';
import { givenEnvironment } from '../../../local/engine/quiet-sdk.js';
import { GiveBack, type Task } from '../../../workforce/tasks/claim.js';
import {
  type Deadline,
  type DeadlineEnforcerClient,
  deadlineIn,
  leftUntil,
} from '../../process/deadline-enforcer-client.js';
import { howItEnded, ProcessGroup } from '../../process/process-group.js';
import { ErrorOutput, Output } from './task-output.js';

export interface TaskCommandOptions {
  readonly command: readonly string[];
  /** What each command finds in its environment, beside its task. */
  readonly environment: NodeJS.ProcessEnv;
  /** The limit of one try; undefined for none. */
  readonly timeoutMs: number | undefined;
  /** Given each line that a command writes to standard error. */
  readonly note: (key: string, line: string) => void;
}

/** From SIGTERM to SIGKILL, for a command that has time. */
const GRACE_MS = 5_000;
/** Of the time that the task is surely had: the rest is for SIGKILL. */
const KEPT_SHARE = 0.98;
/** What a process that has left the group keeps open is not waited for any longer. */
const LAST_WORDS_MS = 1_000;

export class TaskCommands {
  readonly #end = new Latch();

  constructor(
    private readonly enforcer: DeadlineEnforcerClient,
    private readonly options: TaskCommandOptions,
  ) {}

  /** Kills all commands, and gives their tasks back. Call it when this worker begins nothing more. */
  kill(): void {
    this.#end.set();
  }

  /**
   * Runs the command for a task.
   * @returns what it has printed: JSON, or else a text
   * @throws GiveBack if the task is lost, or the command was killed; Error the end of standard error, if it has failed
   */
  async run(task: Task): Promise<unknown> {
    const { command, timeoutMs, note } = this.options;
    const group = new ProcessGroup(command, this.#environment(task), 'pipe');
    const errors = new ErrorOutput(group.piped.stderr, (line) => note(task.key, line));
    const output = new Output(group.piped.stdout);
    const [over, late] = [new Latch(), new Latch()];
    const cancel = timeoutMs === undefined ? () => {} : realClock.after(timeoutMs, () => late.set());
    const stop = firstOf(task.signal, this.#end, late);
    const deadline = this.#keepDeadline(group, task, over);
    try {
      await Promise.race([deadline.isKept, anySet(stop)]);
      if (!stop.isSet) {
        group.piped.stdin.on('error', () => {}); // it need not read its payload
        group.piped.stdin.end(JSON.stringify(task.payload));
        group.go();
      }
      const ended = await Promise.race([group.ended, anySet(stop)]);
      // By the clock, too: a process that stood still has not heard of it yet.
      if (this.#end.isSet || task.signal.aborted || task.remainingMs() <= 0) {
        await group.end(this.#end.isSet ? 0 : leftUntil(deadline.last()) / 2);
        throw new GiveBack();
      }
      if (group.isThere()) await group.end(Math.min(GRACE_MS, leftUntil(deadline.last()) / 2));
      const said = new Latch();
      void Promise.all([output.closed, errors.closed]).then(() => said.set());
      await sleep(realClock, LAST_WORDS_MS, said);
      if (ended?.code === 0) return output.value();
      const how = ended === undefined ? 'ended by --timeout' : howItEnded(ended);
      throw new Error([how, errors.text()].filter(Boolean).join(': '));
    } finally {
      over.set();
      stop.release();
      cancel();
      this.enforcer.release(group.pid);
    }
  }
  /** Has the group killed before another worker may begin the task, whatever becomes of this process. */
  #keepDeadline(group: ProcessGroup, task: Task, over: Latch): { isKept: Promise<void>; last(): Deadline } {
    let last: Deadline;
    const enforce = () => {
      last = deadlineIn(task.remainingMs() * KEPT_SHARE);
      return this.enforcer.enforce(group.pid, last);
    };
    const extend = async () => {
      for (;;) {
        await sleep(realClock, Math.max(10, leftUntil(last) / 4), over, task.signal);
        if (over.isSet || task.signal.aborted) return;
        void enforce();
      }
    };
    const isKept = enforce();
    void extend();
    return { isKept, last: () => last };
  }

  #environment({ key, tries, fence }: Task): NodeJS.ProcessEnv {
    return {
      ...givenEnvironment(),
      ...this.options.environment,
      TENURE_TASK_KEY: key,
      TENURE_TASK_TOKEN: String(fence.token),
      TENURE_TASK_TRIES: String(tries),
    };
  }
}
