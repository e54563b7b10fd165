/** Keeps a repository that ignores `*.zip` from leaving out the functions' code. */
import { lstatSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

/**
 * Writes a `.gitignore` that includes these files again, unless the folder has one. It then belongs to the user.
 * @returns a warning, if that one has no rule for an archive
 */
export function includeInGit(folder: string, names: readonly string[]): string | undefined {
  const path = join(folder, '.gitignore');
  if (lstatSync(path, { throwIfNoEntry: false }) === undefined) {
    const rules = [...names, '.gitignore'].map((name) => `!/${name}\n`);
    writeFileSync(path, `# Commit these files, even if the repository ignores their kind.\n${rules.join('')}`);
  }
  const rules = statSync(path, { throwIfNoEntry: false })?.isFile() ? readFileSync(path, 'utf8').split(/\s+/) : [];
  const hasRule = (name: string): boolean => rules.includes(`!${name}`) || rules.includes(`!/${name}`);
  if (hasRule('*.zip') || names.filter((name) => name.endsWith('.zip')).every(hasRule)) return undefined;
  return `${path} was left as it is. If your repository ignores zip files, add the line \`!*.zip\` to it.`;
}
