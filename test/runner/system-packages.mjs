/**
 * System packages that CI needs besides Node, Java and Python. Without them, the browser, shell, etcdctl and
 * clock-skew tests are skipped, and the rehearsal fails.
 */
import { spawnSync } from 'node:child_process';
import { run } from './steps.mjs';

const PROGRAMS = ['chromium-headless-shell', 'zsh', 'fish', 'spin', 'gcc', 'faketime', 'etcdctl', 'ip'];
/** The Debian packages that are not named after their program. */
const PACKAGES = { etcdctl: 'etcd-client', ip: 'iproute2' };
/** Recommended dependencies of those packages that the tests require. */
const BESIDES = ['libc6-dev', 'fonts-dejavu-core'];

const isInstalled = (program) => spawnSync('sh', ['-c', `command -v ${program}`]).status === 0;

/** Installs the missing packages when running as root; otherwise prints the command. */
export async function installSystemPackages(tally) {
  const missing = PROGRAMS.filter((program) => !isInstalled(program));
  if (missing.length === 0) return;
  const packages = missing.map((program) => PACKAGES[program] ?? program);
  const install = `apt-get install -qq --no-install-recommends ${[...packages, ...BESIDES].join(' ')}`;
  if (process.getuid?.() !== 0 || !isInstalled('apt-get')) {
    console.log(`Some checks need ${missing.join(', ')}. On Debian: sudo ${install}`);
    return;
  }
  const command = `apt-get update -qq && DEBIAN_FRONTEND=noninteractive ${install} >/dev/null`;
  await run(tally, { title: `installing ${missing.join(', ')}`, command: ['sh', '-c', command] });
}
