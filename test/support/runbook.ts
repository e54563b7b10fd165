/** Runs the commands of a runbook as they are written. */
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { type Cli, PROGRAM } from '../integration/cli/cli.js';
import { commandsIn } from './markdown.js';
import { sectionOf } from './markers.mjs';

/** The shell blocks of a marked section. */
export const commandsOf = (marker: string): string[] => commandsIn(sectionOf(marker));

/**
 * Runs them in the test's folder, on the table `TENURE_TABLE`, and returns all that they print.
 * @param programs the path of each program besides `tenure`, by its name in the commands
 */
export async function runCommands(
  cli: Cli,
  commands: string,
  env: NodeJS.ProcessEnv = {},
  programs: Readonly<Record<string, string>> = {},
): Promise<string> {
  const functions = Object.entries(programs).map(([name, path]) => `${name}() { "${path}" "$@"; }`);
  const script = [
    `tenure() { "${process.execPath}" "${PROGRAM}" "$@" --table "$TENURE_TABLE"; }`,
    ...functions,
    commands,
  ].join('\n');
  const options = { cwd: cli.file(''), env: { ...cli.env, ...env } };
  const { stdout, stderr } = await promisify(execFile)('bash', ['--norc', '-ec', script], options);
  return stdout + stderr;
}
