/**
 * What nodes count towards the quota of the whole tree: about the bytes that they take in memory. These numbers are rules of version 2, and
 * other numbers need another version.
 */
import { OPEN } from './acl.js';
import type { Access } from './types.js';

export const DEFAULT_QUOTA = 64_000_000;

/** Data is kept in base64. */
export const dataWeight = (data: string | null): number => data?.length ?? 0;

export const aclWeight = (acl: readonly Access[]): number =>
  acl === OPEN ? 0 : acl.reduce((sum, { id }) => sum + 100 + 2 * id.length, 0);

export const nodeWeight = (path: string, { data, acl }: { data: string | null; acl: readonly Access[] }): number =>
  300 + 2 * path.length + dataWeight(data) + aclWeight(acl);
