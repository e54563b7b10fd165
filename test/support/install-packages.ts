/** Installs npm packages that are too large to be dependencies of the repository. */
import { execFile } from 'node:child_process';
import { hash } from 'node:crypto';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { installOnce } from './install-once.js';

/**
 * @param files the texts of modules that import the packages, by their names
 * @returns the folder of those modules
 */
export function installPackages(
  name: string,
  dependencies: Readonly<Record<string, string>>,
  files: Readonly<Record<string, string>> = {},
): Promise<string> {
  const all = { ...files, 'package.json': JSON.stringify({ private: true, dependencies }) };
  return installOnce(`${name}-${hash('sha256', JSON.stringify(all)).slice(0, 8)}`, async (cwd) => {
    for (const [file, text] of Object.entries(all)) await writeFile(join(cwd, file), text);
    const args = ['install', '--prefix', cwd, '--ignore-scripts', '--no-audit', '--no-fund'];
    await promisify(execFile)('npm', args, { cwd });
  });
}
