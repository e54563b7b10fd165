/**
 * The `prepare` script: builds the package when it is packed, published, linked or installed from git. In a fresh clone it
 * first installs the build's dependencies.
 */
import { fileURLToPath } from 'node:url';
import { ensureInstalled } from './install.mjs';

// npm also runs `prepare` after `npm ci` and `npm install` in the clone, where everything runs from the sources. It sets
// npm_package_resolved only when it needs the package itself. Other package managers always get a build.
const { npm_config_user_agent: agent = '', npm_command: command, npm_package_resolved: resolved } = process.env;
const onlyInstallsDependencies = agent.startsWith('npm/') && /^(ci|install)/.test(command) && resolved === undefined;

if (!onlyInstallsDependencies) {
  try {
    await ensureInstalled(fileURLToPath(new URL('..', import.meta.url)));
  } catch (error) {
    console.error(error.message);
    process.exit(1);
  }
  await import('./build/main.mjs');
}
