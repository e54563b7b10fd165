/** Whether the templates differ from the last release's. Their sources cannot tell, because they import most of `lib`. */
import { execFileSync } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { pagesWith } from '../support/markers.mjs';
import { ROOT } from './steps.mjs';

/**
 * A checkout's templates and their pages, without its version. Of an archive only the name counts, because its code
 * changes in every release, and other checks run that.
 * @param {string} root @param {string} templates the folder of its built templates @returns {Record<string, string>}
 */
export function comparableTemplates(root, templates) {
  const { version } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'));
  /** @param {string} file */
  const textOf = (file) => (file.endsWith('.zip') ? '' : readFileSync(file, 'utf8').replaceAll(version, ''));
  return Object.fromEntries([
    ...readdirSync(templates).map((name) => [name, textOf(join(templates, name))]),
    // The suite `templates` runs the commands of these pages.
    ...pagesWith('terraform-', root).map((page) => [page, textOf(join(root, page))]),
  ]);
}

/** Builds the templates of a commit and of the working tree. @param {string} commit @returns {boolean} */
export function templatesDifferFrom(commit) {
  const output = execFileSync(process.execPath, ['test/runner/compare-templates.mjs', commit], {
    cwd: ROOT,
    encoding: 'utf8',
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  return !/^same$/m.test(output);
}
