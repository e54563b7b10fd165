/** Validates the user's command before the process campaigns or joins a cluster. */
import { accessSync, constants, statSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { EXIT, Failure, usage } from '../failure.js';

/** The hint for when a flag of the user's command is parsed as a flag of `tenure`. */
export const DOUBLE_DASH_HINT =
  'Put the command and its flags after --, as in: tenure run billing -- node worker.js --port 80';

/** Without `--`, `tenure` would consume a flag that was meant for the command. */
export function refuseSwallowedFlags(
  command: readonly string[],
  argv: readonly string[] = process.argv.slice(2),
): void {
  if (argv.includes('--')) return;
  const flag = argv.slice(argv.lastIndexOf(command[0]!) + 1).find((word) => word.startsWith('-'));
  if (flag !== undefined) throw usage(`${flag} follows the command. ${DOUBLE_DASH_HINT}`);
}

/** @throws Failure with exit code 127 if the command is not found, or 126 if it is not executable */
export function checkCommand(command: string, path = process.env.PATH ?? '/usr/bin:/bin'): void {
  const paths = command.includes('/') ? [command] : path.split(delimiter).map((folder) => join(folder || '.', command));
  const found = paths.filter(isFile);
  if (found.some(isExecutable)) return;
  if (found.length > 0) {
    throw new Failure(`${found[0]} is not executable. Try: chmod +x ${found[0]}`, EXIT.notExecutable);
  }
  const where = command.includes('/') ? 'there is no such file' : 'it is not in PATH';
  throw new Failure(
    `The command ${JSON.stringify(command)} was not found: ${where}. For a shell command line, use sh -c '...'`,
    EXIT.notFound,
  );
}

function isFile(path: string): boolean {
  return statSync(path, { throwIfNoEntry: false })?.isFile() ?? false;
}

function isExecutable(path: string): boolean {
  try {
    accessSync(path, constants.X_OK);
    return true;
  } catch {
    return false;
  }
}
