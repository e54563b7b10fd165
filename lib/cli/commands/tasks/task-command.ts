/**
 * Runs the user's command for one task, with the payload on standard input and the result on standard output. If the
 * task is lost, the command's whole process group is dead before another worker can start it.
 */

import type { Readable } from 'node:stream';
import { realClock, sleep } from '../../../base/clock.js';
import { jsonLine } from '../../../base/json-source.js';
import { JsonText, tryParseJson } from '../../../base/json-text.js';
import { anySet, firstOf, Latch } from '../../../base/latch.js';
import { decodeText } from '../../../base/text-input.js';
import { guardianProcess } from '../../../election/guardian/guardian-process.js';
import { givenEnvironment } from '../../../local/process/environment.js';
import { PostponeError, ReleaseTask } from '../../../tasks/workforce/pool/handler-errors.js';
import { Finished, type Task, unstorable } from '../../../tasks/workforce/run/handler.js';
import { MAX_JSON_BYTES } from '../../../tasks/workforce/store/task-store.js';
import {
  type Deadline,
  type DeadlineEnforcerClient,
  deadlineIn,
  leftUntil,
} from '../../process/deadline-enforcer-client.js';
import { describeExit, ProcessGroup } from '../../process/process-group.js';
import { describeSignalToAll } from '../../process/shutdown-signals.js';
import { ErrorSummary } from './error-summary.js';

export interface TaskCommandOptions {
  readonly command: readonly string[];
  /** Variables for every command, in addition to those of its task. */
  readonly environment: NodeJS.ProcessEnv;
  /** The time limit of one try. */
  readonly timeoutMs: number | undefined;
  /** The exit code that postpones a task, and by how long. */
  readonly postpone: { readonly code: number; readonly delayMs: number } | undefined;
  /** Receives each line of a command's standard error. */
  readonly note: (key: string, line: string) => void;
  /** Receives the warnings about processes that a command has left behind, and about a signal to all processes. */
  readonly warn: (key: string, sentence: string) => void;
}

/** The time from SIGTERM to SIGKILL, if the task's deadline allows it. */
const GRACE_MS = 5_000;
/** The share of the task's remaining lease that the command may use. The rest is a margin for SIGKILL. */
const USABLE_SHARE = 0.98;
/** How long to wait for the pipes to close. A process that left the group can hold them open. */
const DRAIN_MS = 1_000;
/** Long enough for one iteration of the event loop. */
const EXIT_NOTICE_MS = 5;

export class TaskCommands {
  readonly #end = new Latch();

  constructor(
    private readonly enforcer: DeadlineEnforcerClient,
    private readonly options: TaskCommandOptions,
  ) {}

  /** Kills all commands and gives their tasks back. Call it after the worker has stopped claiming tasks. */
  kill(): void {
    this.#end.set();
  }

  /**
   * Runs the command for a task.
   * @returns its standard output, as JSON if it is valid, if it has succeeded before it was told to stop
   * @throws ReleaseTask if the task was lost, the command was killed, or it exited with 0 after a signal to all
   * processes; PostponeError if the command asked for that; Error with a summary of standard error if it failed
   */
  async run(task: Task): Promise<Finished> {
    const { command, timeoutMs, postpone, note, warn } = this.options;
    const group = new ProcessGroup(command, this.#environment(task), (sentence) => warn(task.key, sentence), 'pipe');
    const spare = guardianProcess.killFirst(group.pid); // before `start()`, so the guardian knows every command that runs
    const errors = new ErrorOutput(group.piped.stderr, (line) => note(task.key, line));
    const output = new Output(group.piped.stdout);
    const over = new Latch();
    const late = new Latch();
    const cancel = timeoutMs === undefined ? () => {} : realClock.after(timeoutMs, () => late.set());
    const stop = firstOf(task.signal, this.#end, late);
    const deadline = this.#enforceDeadline(group, task, over);
    try {
      await Promise.race([deadline.isKept, anySet(stop)]);
      if (!stop.isSet) {
        group.piped.stdin.on('error', () => {}); // the command may ignore its input
        group.piped.stdin.end(`${jsonLine(task.payloadJson)}\n`);
        group.start();
      }
      // After a process pause, timers run before an exit that happened meanwhile is reported.
      const stopped = anySet(stop).then(() => sleep(realClock, EXIT_NOTICE_MS));
      const ended = await Promise.race([group.ended, stopped.then(() => undefined)]);
      const hasSucceeded = ended?.code === 0;
      // Check the clock too: after a process pause the signal may not have fired yet.
      if (!hasSucceeded && (this.#end.isSet || task.signal.aborted || task.remainingMs() <= 0)) {
        await group.end(this.#end.isSet ? 0 : leftUntil(deadline.last()) / 2);
        throw new ReleaseTask();
      }
      // Ask now: a signal that arrives during the clean-up has not interrupted the command.
      const pendingSignal = ended && this.enforcer.signalToAll(group.pid);
      if (group.isAlive()) await group.end(Math.min(GRACE_MS, leftUntil(deadline.last()) / 2));
      const drained = new Latch();
      void Promise.all([output.closed, errors.closed]).then(() => drained.set());
      await sleep(realClock, DRAIN_MS, drained);
      const signalToAll = await pendingSignal;
      if (hasSucceeded && signalToAll === undefined) return new Finished(output.value());
      if (task.signal.aborted) throw new ReleaseTask(); // the worker would not record the outcome
      if (postpone !== undefined && ended?.code === postpone.code) throw new PostponeError(postpone.delayMs);
      // Any other end spends a try: a supervisor also signals all processes after a command has run out of memory.
      if (hasSucceeded && signalToAll !== undefined) {
        warn(task.key, describeSignalToAll(signalToAll));
        throw new ReleaseTask();
      }
      const how = ended === undefined ? 'stopped by --timeout' : describeExit(ended);
      const message = [how, errors.text()].filter(Boolean).join(': ');
      throw Object.assign(new Error(message), { stack: message }); // these frames say nothing about the command
    } finally {
      over.set();
      stop.release();
      cancel();
      this.enforcer.release(group.pid);
      spare();
    }
  }

  /** Has the enforcer kill the group before another worker can start the task, even if this process hangs or dies. */
  #enforceDeadline(group: ProcessGroup, task: Task, over: Latch): { isKept: Promise<void>; last(): Deadline } {
    let last: Deadline;
    const enforce = () => {
      last = deadlineIn(task.remainingMs() * USABLE_SHARE);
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

  #environment({ key, tries, fence, traceparent, tracestate }: Task): NodeJS.ProcessEnv {
    return {
      ...givenEnvironment(),
      ...this.options.environment,
      TENURE_TASK_KEY: key,
      TENURE_TASK_TOKEN: String(fence.token),
      TENURE_TASK_TRIES: String(tries),
      ...(traceparent !== undefined && { TRACEPARENT: traceparent, TRACESTATE: tracestate ?? '' }),
    };
  }
}

/** Leaves room for the largest result with indentation. */
const MAX_OUTPUT_BYTES = 65_536;
/** Longer lines are forwarded in parts. */
const LINE_CHARS = 4_096;

const closing = (stream: Readable): Promise<void> => new Promise((resolve) => stream.once('close', resolve));

/** Collects standard output, in bounded memory. */
class Output {
  readonly closed: Promise<void>;
  readonly #parts: Buffer[] = [];
  #bytes = 0;

  constructor(stream: Readable) {
    this.closed = closing(stream);
    stream.on('data', (part: Buffer) => {
      if (this.#bytes < MAX_OUTPUT_BYTES) this.#parts.push(part);
      this.#bytes += part.length;
    });
  }

  /** The output as JSON, or else as text without the final newline. Undefined if it is empty. */
  value(): unknown {
    if (this.#bytes > MAX_OUTPUT_BYTES)
      return unstorable(new Error(`The output has ${this.#bytes} bytes, but the limit is ${MAX_JSON_BYTES}.`));
    let text: string;
    try {
      text = decodeText(Buffer.concat(this.#parts), 'The output');
    } catch (error) {
      return unstorable(error);
    }
    if (text.trim() === '') return undefined;
    return tryParseJson(text) === undefined ? text.replace(/\r?\n$/, '') : new JsonText(jsonLine(text, MAX_JSON_BYTES));
  }
}

/** Forwards standard error line by line, and summarizes it. */
class ErrorOutput {
  readonly closed: Promise<void>;
  readonly #summary = new ErrorSummary();
  #line = '';

  constructor(
    stream: Readable,
    private readonly note: (line: string) => void,
  ) {
    this.closed = closing(stream);
    stream.setEncoding('utf8').on('data', (part: string) => {
      const lines = (this.#line + part).split('\n');
      this.#line = lines.pop()!;
      for (const line of lines) this.#forward(line);
      if (this.#line.length > LINE_CHARS) this.#flush();
    });
    stream.once('close', () => this.#flush());
  }

  text(): string {
    this.#flush(); // the pipe may still be open
    return this.#summary.text();
  }

  #flush(): void {
    if (this.#line !== '') this.#forward(this.#line);
    this.#line = '';
  }

  #forward(line: string): void {
    this.#summary.add(line);
    this.note(line);
  }
}
