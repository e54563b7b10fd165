/** Paths of the tree: what is a valid one, and the few that ZooKeeper itself owns. */

export const ROOT = '/';
export const ZOOKEEPER = '/zookeeper';
export const CONFIG = '/zookeeper/config';
const QUOTA = '/zookeeper/quota';

/** The nodes that are always there. */
export const OWN: ReadonlySet<string> = new Set([ROOT, ZOOKEEPER, CONFIG, QUOTA]);

/** Control characters, surrogates, the private use area, and the last 16 of the plane: the ranges that ZooKeeper refuses. */
// biome-ignore lint/suspicious/noControlCharactersInRegex: they are what is looked for
const FORBIDDEN = /[\u0000-\u001f\u007f-\u009f\ud800-\uf8ff\ufff0-\uffff]/;
const EMPTY_OR_RELATIVE = /\/(\.{0,2})(\/|$)/;

export function isValid(path: string): boolean {
  return path === ROOT || (path.startsWith('/') && !EMPTY_OR_RELATIVE.test(path) && !FORBIDDEN.test(path));
}

/** The part before the last slash: empty for a child of the root, undefined where there is no slash. */
export function parentOf(path: string): string | undefined {
  const slash = path.lastIndexOf('/');
  return slash === -1 || path.includes('\0') ? undefined : path.slice(0, slash);
}

export const nameOf = (path: string): string => path.slice(path.lastIndexOf('/') + 1);

/** A number as it ends the name of a sequential node: ten digits, the sign among them. */
export function sequenceSuffix(number: number): string {
  return number < 0 ? `-${String(-number).padStart(9, '0')}` : String(number).padStart(10, '0');
}

/** Where the limits of a path are kept, and what is used of them. */
export const limitsOf = (path: string): string => `${QUOTA}${path}/zookeeper_limits`;
export const usageOf = (path: string): string => `${QUOTA}${path}/zookeeper_stats`;

/** The path whose quota a node keeps, if it is a node like that. */
export function quotaKeptAt(node: string, where: typeof limitsOf): string | undefined {
  if (!node.startsWith(`${QUOTA}/`)) return undefined;
  const path = parentOf(node)!.slice(QUOTA.length);
  return path !== '' && where(path) === node ? path : undefined;
}
