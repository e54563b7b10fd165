/** Keys of a mutex that a client has taken through the build's lease API. */
import assert from 'node:assert/strict';
import type { TransactWriteItem } from '@aws-sdk/client-dynamodb';
import type * as Http from 'tenure/http';
import { load } from '../builds.js';
import { writeSnapshot } from '../snapshots.js';
import { type Deployment, LEASE_MS } from './deployment.js';

export const HTTP_LOCK = 'carts';
/** Each is named after what becomes of its holder. */
const KEYS = ['resigned', 'alive', 'dead'] as const;

interface Grant {
  readonly term: number;
  readonly fence: TransactWriteItem;
}

export type Grants = Record<(typeof KEYS)[number], Grant>;

/** Sends one request, as the stored holder unless the body names another. */
export async function postToLock(
  { build, place }: Deployment,
  route: 'acquire' | 'heartbeat' | 'resign',
  body: object,
  headers: Record<string, string> = {},
): Promise<Grant & { status: number }> {
  const { leaseApi }: typeof Http = await load(build, 'tenure/http');
  const api = leaseApi({ ...place, locks: [HTTP_LOCK] });
  const request = new Request(`http://localhost/locks/${HTTP_LOCK}/${route}`, {
    method: 'POST',
    headers: { 'content-type': 'application/json', ...headers },
    body: JSON.stringify({ id: 'ada', attempt: 'attempt-of-ada-1', ...body }),
  });
  try {
    const response = await api.app.fetch(request);
    return { ...((await response.json()) as Grant), status: response.status };
  } finally {
    await api.close();
  }
}

export async function recordHttpLocks(deployment: Deployment, release: string): Promise<void> {
  const grants: Partial<Grants> = {};
  for (const key of KEYS) {
    const { term, fence } = await postToLock(deployment, 'acquire', { key, leaseMs: LEASE_MS });
    const reply = await postToLock(deployment, key === 'resigned' ? 'resign' : 'heartbeat', { key, term, beat: 1 });
    assert.equal(reply.status, 200, JSON.stringify(reply));
    grants[key] = { term, fence };
  }
  // Since 0.9, this leaves the hint of a waiter that never returns.
  const waiter = { key: 'dead', id: 'eve', attempt: 'attempt-of-eve-1', leaseMs: LEASE_MS };
  assert.equal((await postToLock(deployment, 'acquire', waiter, { 'Tenure-Waited-Ms': '5000' })).status, 409);
  writeSnapshot(release, 'http-locks', grants);
}
