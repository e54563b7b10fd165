/** A name of the last release may go if the changelog lists it under "Removed names", in the upgrade steps from it. */
import { LAST_RELEASE } from './release-table.js';

/** The text under a heading, up to the next heading of at most so many `#`. */
function below(page: string, heading: string, endLevel: number): string {
  const lines = page.split('\n');
  const start = lines.findIndex((line) => line.replace(/^#+ /, '# ') === `# ${heading}`);
  const rest = start === -1 ? '' : lines.slice(start + 1).join('\n');
  return rest.split(new RegExp(`^#{1,${endLevel}} `, 'm'))[0]!;
}

/** Each word in backticks, and each literal. Of a table only the first column counts, which has no replacements. */
export function removedNames(changelog: string, release = LAST_RELEASE): Set<string> {
  const section = below(below(changelog, `Upgrading from ${release}`, 2), 'Removed names', 6);
  const quoted = section.replace(/^\|([^|]*)\|.*$/gm, '$1').match(/`[^`]+`/g) ?? [];
  const words = quoted.flatMap((text) => text.match(/[\w-]+/g) ?? []);
  const literals = quoted.flatMap((text) => text.match(/(?<=')[^']+(?=')/g) ?? []);
  return new Set([...words, ...literals]);
}

/** Whether a change is no more than the removal of one of these names, or of one of these literals from a union. */
export function isListedRemoval(change: string, names: ReadonlySet<string>): boolean {
  const [, name] = /([\w-]+)\)? was removed$/.exec(change) ?? /no longer (?:has|accepts) "(.+)"$/.exec(change) ?? [];
  // A number is the position of a parameter.
  return name !== undefined && !/^\d+$/.test(name) && names.has(name);
}
