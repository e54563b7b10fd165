/**
 * Keeps `prepare` out of the tarball's manifest. Installs from git or a folder need that script. An install of the
 * tarball never runs it, but npm warns about it, and fails with `--strict-allow-scripts`.
 *
 * npm can only pack the manifest that is on disk, so the script has another name from the end of the build until
 * `postpack`. If packing fails in between, the next `prepack` restores the name.
 */
import { readFileSync, writeFileSync } from 'node:fs';

const MANIFEST = new URL('../package.json', import.meta.url);
const HIDDEN = 'prepare:off-while-packing';

/** @type {(from: string, to: string) => void} */
function renameScript(from, to) {
  const text = readFileSync(MANIFEST, 'utf8');
  if (text.includes(`"${from}":`)) writeFileSync(MANIFEST, text.replace(`"${from}":`, `"${to}":`));
}

/** @returns {void} */
export function hidePrepareIfPacking() {
  const { npm_config_user_agent: agent = '', npm_command: command, npm_config_ignore_scripts: ignores } = process.env;
  // With --ignore-scripts, npm 10 runs `prepare`, but not `postpack`.
  if (agent.startsWith('npm/') && command === 'pack' && ignores !== 'true') renameScript('prepare', HIDDEN);
}

if (process.argv[2] === 'restore') renameScript(HIDDEN, 'prepare');
