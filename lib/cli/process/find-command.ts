/** Checks the command before the process campaigns, or joins a cluster: without it that would be of no use. */
import { accessSync, constants, statSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { EXIT, Failure, usage } from '../failure.js';

/** Said where a flag of the command is taken for one of `tenure`. */
export const OWN_FLAGS =
  'What belongs to the command comes after --, as in: tenure run billing -- node worker.js --port 80';

/** Without `--`, a flag of the command's own is taken for one of `tenure`, and the command never gets it. */
export function refuseSwallowedFlags(
  command: readonly string[],
  argv: readonly string[] = process.argv.slice(2),
): void {
  if (argv.includes('--')) return;
  const flag = argv.slice(argv.lastIndexOf(command[0]!) + 1).find((word) => word.startsWith('-'));
  if (flag !== undefined) throw usage(`${flag} stands after the command. ${OWN_FLAGS}`);
}

/** @throws Failure 127 if it is not there, 126 if it is there and cannot be run */
export function checkCommand(command: string, path = process.env.PATH ?? '/usr/bin:/bin'): void {
  const places = command.includes('/')
    ? [command]
    : path.split(delimiter).map((folder) => join(folder || '.', command));
  const found = places.filter(isFile);
  if (found.some(isExecutable)) return;
  if (found.length > 0) {
    throw new Failure(`${found[0]} cannot be run: it is not executable. Try: chmod +x ${found[0]}`, EXIT.notExecutable);
  }
  const where = command.includes('/') ? 'there is no such file' : 'it is in no folder of PATH';
  throw new Failure(
    `The command ${JSON.stringify(command)} was not found: ${where}. A line for a shell needs one: sh -c '...'`,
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
