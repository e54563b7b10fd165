/** Runs programs that have children of their own (the emulator's functions, the CDK's synthesis) as process groups. */
import { createWriteStream } from 'node:fs';
import { stripVTControlCharacters } from 'node:util';
import { describeExit, Subprocess } from '../../../lib/local/process/subprocess.js';

interface GroupOptions {
  readonly cwd?: string;
  readonly env: NodeJS.ProcessEnv;
  /** The file to which the output is appended. */
  readonly log: string;
}

export type Group = Subprocess & {
  /** Kills the whole group, and waits for its leader to exit. Idempotent. */
  stop(): Promise<void>;
};

const running = new Set<Group>();

export function startGroup(file: string, args: readonly string[], { cwd, env, log }: GroupOptions): Group {
  const group: Group = Object.assign(new Subprocess(file, args, { cwd, env, group: true }), {
    async stop() {
      running.delete(group);
      await group.end();
    },
  });
  if (group.pid === 0) throw new Error(`${file} could not be started: is it on the PATH?`);
  const out = createWriteStream(log, { flags: 'a' });
  for (const stream of [group.child.stdout, group.child.stderr]) stream?.pipe(out, { end: false });
  running.add(group);
  return group;
}

export async function stopAll(): Promise<void> {
  await Promise.all([...running].map((group) => group.stop()));
}

/**
 * Runs a program to completion, and returns its output.
 * @throws Error with its last output if it fails
 */
export async function runGroup(
  title: string,
  file: string,
  args: readonly string[],
  options: GroupOptions & { readonly limitMs: number },
): Promise<string> {
  const group = startGroup(file, args, options);
  const timeout = setTimeout(() => group.end(), options.limitMs);
  const exit = await group.closed;
  clearTimeout(timeout);
  const how = group.endRequested ? `took over ${options.limitMs / 1000} s` : `ended with ${describeExit(exit)}`;
  await group.stop();
  if (exit.code === 0) return stripVTControlCharacters(group.output);
  throw new Error(`${title} ${how}. ${group.lastOutput}`);
}
