/**
 * Quotas: how many nodes, and how many bytes of data, there may be at a path and below. Limits and usage are the data of two nodes
 * below `/zookeeper/quota`, in ZooKeeper's own form, so that its tools set and show them. Past a soft limit nothing happens.
 */
import { limitsOf, parentOf, quotaKeptAt, usageOf } from './paths.js';
import { byteLength, type Tree } from './tree.js';

/** What is read from `count=3,bytes=20=;byteHardLimit=100`. */
type Numbers = Readonly<Record<string, number>>;

function numbersIn(data: string | null): Numbers {
  const pairs = Buffer.from(data ?? '', 'base64')
    .toString()
    .split(/[,;]+/);
  return Object.fromEntries(pairs.map((pair) => pair.split('=')).map(([name, value]) => [name, Number(value || -1)]));
}

const usage = (count: number, bytes: number): string => Buffer.from(`count=${count},bytes=${bytes}`).toString('base64');

/** The innermost path with a quota that this one belongs to. */
function limitedPath(tree: Tree, path: string): string | undefined {
  if (tree.quotas.size === 0) return undefined;
  for (let at: string | undefined = path; at; at = parentOf(at)) if (tree.quotas.has(at)) return at;
  return undefined;
}

/** Whether a change would go past a hard limit. */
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

/** Keeps the usage up to date after a change. */
export function charge(tree: Tree, path: string, bytes: number, count: number): void {
  const limited = limitedPath(tree, path);
  const used = limited && tree.at(usageOf(limited));
  if (!used) return;
  const now = numbersIn(used.data);
  tree.change(used, { data: usage((now.count ?? -1) + count, (now.bytes ?? -1) + bytes) });
}

/** Counts what is there, when the node that keeps the usage of a path has been created. */
export function measure(tree: Tree, created: string): void {
  const limited = quotaKeptAt(created, usageOf);
  if (!limited) return;
  const nodes = [...tree.from(limited)];
  const bytes = nodes.reduce((sum, { data }) => sum + byteLength(data), 0);
  tree.change(tree.at(created)!, { data: usage(nodes.length, bytes) });
}
