/** What CI needs beside Node, Java and Python. Without it, the tests of pages, shells and wrong clocks would be skipped. */
import { spawnSync } from 'node:child_process';
import { run } from './steps.mjs';

/** Each is a program, and a package of Debian by the same name. */
const PROGRAMS = ['chromium-headless-shell', 'zsh', 'fish', 'spin', 'gcc', 'faketime'];
/** What those only recommend, and cannot do without here. */
const BESIDES = ['libc6-dev', 'fonts-dejavu-core'];

const isInstalled = (program) => spawnSync('sh', ['-c', `command -v ${program}`]).status === 0;

/** Installs what is missing where this process may, and says how to elsewhere. */
export async function installSystemPackages(tally) {
  const missing = PROGRAMS.filter((program) => !isInstalled(program));
  if (missing.length === 0) return;
  const install = `apt-get install -qq --no-install-recommends ${[...missing, ...BESIDES].join(' ')}`;
  if (process.getuid?.() !== 0 || !isInstalled('apt-get')) {
    console.log(`Some checks need ${missing.join(', ')}. On Debian: sudo ${install}`);
    return;
  }
  const command = `apt-get update -qq && DEBIAN_FRONTEND=noninteractive ${install} >/dev/null`;
  await run(tally, { title: `installing ${missing.join(', ')}`, command: ['sh', '-c', command] });
}
