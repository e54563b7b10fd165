/** Runs several command lines of the build's `tenure` in one process. After each it prints the exit code between two NULs. */
import { pathToFileURL } from 'node:url';
import { programInput } from '../builds.js';

const { build, input: lines } = programInput<string[]>();
for (const [index, line] of lines.entries()) {
  process.argv.splice(1, Infinity, build.cli, ...line.split(' '));
  await import(`${pathToFileURL(build.cli).href}?${index}`);
  process.stdout.write(`\0${process.exitCode}\0`);
}
process.exitCode = 0;
