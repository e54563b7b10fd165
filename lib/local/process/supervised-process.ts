/** Runs a Node program against a local engine and talks to it over IPC. The child's side is `supervisor-channel.ts`. */
import { engineEnv } from '../engine/client.js';
import { runnable } from './runnable.js';
import { Subprocess, type SubprocessOptions } from './subprocess.js';

const MAX_OUTPUT_CHARS = 4_000;

export interface SupervisedProcessOptions<Report> extends Pick<SubprocessOptions, 'output' | 'onExit' | 'onError'> {
  /** The path of a JavaScript or TypeScript file. */
  readonly program: string;
  /** The program's only argument, passed as JSON. */
  readonly task: unknown;
  /** The engine that `new DynamoDBClient({})` reaches in the child. */
  readonly endpoint: string;
  /** Added to the environment of this process. */
  readonly env?: Readonly<Record<string, string>>;
  /** A command that starts Node, such as `['nice']`. */
  readonly wrapper?: readonly string[];
  readonly onReport: (report: Report) => void;
}

export class SupervisedProcess<Report, Command> extends Subprocess<Report, Command> {
  constructor({ program, task, endpoint, env, wrapper = [], onReport, ...options }: SupervisedProcessOptions<Report>) {
    const [file, ...args] = [...wrapper, process.execPath, runnable(program), JSON.stringify(task)];
    super(file!, args, {
      ...options,
      env: { ...process.env, ...engineEnv(endpoint), ...env },
      maxOutputChars: MAX_OUTPUT_CHARS,
      onMessage: onReport,
    });
  }
}
