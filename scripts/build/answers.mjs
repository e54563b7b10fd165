/** Saves the output of `tenure --version` and `tenure --help`, which `entries/tenure.js` prints without loading the command. */
import { execFileSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';

/** @param {string} dist has the built command */
export function writeAnswers(dist) {
  for (const name of ['version', 'help']) {
    const text = execFileSync(process.execPath, [join(dist, 'bin/tenure.js'), `--${name}`]);
    writeFileSync(join(dist, `bin/${name}.txt`), text);
  }
}
