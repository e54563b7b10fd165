/**
 * ZooKeeper's subtree quotas on node count and data size. Limits and usage are stored in two nodes under
 * `/zookeeper/quota`, in ZooKeeper's format, so that its tools can set and show them. Soft limits are not enforced.
 */
import { limitsOf, parentOf, quotaKeptAt, usageOf } from './paths.js';
import { byteLength, type Tree } from './tree.js';

/** The parsed form of `count=3,bytes=20=;byteHardLimit=100`. */
type Numbers = Readonly<Record<string, number>>;

function numbersIn(data: string | null): Numbers {
  const pairs = Buffer.from(data ?? '', 'base64')
    .toString()
    .split(/[,;]+/);
  return Object.fromEntries(pairs.map((pair) => pair.split('=')).map(([name, value]) => [name, Number(value || -1)]));
}

const usage = (count: number, bytes: number): string => Buffer.from(`count=${count},bytes=${bytes}`).toString('base64');

/** The closest path with a quota: this one or an ancestor. */
function limitedPath(tree: Tree, path: string): string | undefined {
  if (tree.quotas.size === 0) return undefined;
  for (let at: string | undefined = path; at; at = parentOf(at)) if (tree.quotas.has(at)) return at;
  return undefined;
}

/** Whether a change would exceed a hard limit. */
export function exceedsQuota(tree: Tree, path: string, bytes: number, count: number): boolean {
  const limited = limitedPath(tree, path);
  const used = limited && tree.at(usageOf(limited));
  if (!used) return false;
  const limits = numbersIn(tree.at(limitsOf(limited))!.data);
  const now = numbersIn(used.data);
  const exceeds = (change: number, limit: number | undefined, current: number | undefined) =>
    change !== 0 && limit !== undefined && limit > -1 && (current ?? -1) + change > limit;
  return exceeds(count, limits.countHardLimit, now.count) || exceeds(bytes, limits.byteHardLimit, now.bytes);
}

/** Updates the usage after a change. */
export function charge(tree: Tree, path: string, bytes: number, count: number): void {
  const limited = limitedPath(tree, path);
  const used = limited && tree.at(usageOf(limited));
  if (!used) return;
  const now = numbersIn(used.data);
  tree.change(used, { data: usage((now.count ?? -1) + count, (now.bytes ?? -1) + bytes) });
}

/** Computes the initial usage if the created node is the usage node of a quota. */
export function measure(tree: Tree, created: string): void {
  const limited = quotaKeptAt(created, usageOf);
  if (!limited) return;
  const nodes = [...tree.from(limited)];
  const bytes = nodes.reduce((sum, { data }) => sum + byteLength(data), 0);
  tree.change(tree.at(created)!, { data: usage(nodes.length, bytes) });
}
