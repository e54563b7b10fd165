/**
 * Refreshes temporary credentials early. In their last five minutes the SDK makes every request wait for the provider,
 * which may need a file, a name lookup or a slow service.
 */
import type { DynamoDBClient } from '@aws-sdk/client-dynamodb';

const REFRESH_BEFORE_MS = 10 * 60_000;
const CHECK_EVERY_MS = 60_000;

/** Returns a function to call while the client is in use. It never waits, and a refresh that fails is tried again later. */
export function credentialRefresher(config: Pick<DynamoDBClient['config'], 'credentials'>): () => void {
  let checkedAt = Number.NEGATIVE_INFINITY;
  const check = async () => {
    const { expiration } = await config.credentials();
    if (Number(expiration) - Date.now() < REFRESH_BEFORE_MS) await config.credentials({ forceRefresh: true });
  };
  return () => {
    if (performance.now() - checkedAt < CHECK_EVERY_MS) return;
    checkedAt = performance.now();
    check().catch(() => {}); // requests report a provider that keeps failing
  };
}
