/**
 * Records which credentials have worked. That fact decides whether a failure of credentials is permanent: a wrong key has
 * never worked, while an expired token or a provider's failure follows a success, and usually ends by itself.
 */
import { hash } from 'node:crypto';
import type { DynamoDBClient } from '@aws-sdk/client-dynamodb';
import { BoundedMap } from '../base/bounded-map.js';
import { processWide } from '../base/process-wide.js';
import { refusesCredentials } from './refusals.js';

type Config = Partial<Pick<DynamoDBClient['config'], 'credentials' | 'region' | 'endpoint'>>;

/** How often a client that works records its current keys, which its provider may have replaced. */
const RECORD_EVERY_MS = 60_000;
const MAX_FINGERPRINTS = 1_000;

/** The history of one source of credentials, including all keys that its provider returns. */
interface Source {
  hasWorked: boolean;
  /** When its keys were last recorded, on the monotonic clock. */
  recordedAt: number;
}

const history = processWide('credential-history', () => ({
  sources: new WeakMap<object, Source>(),
  /** The keys that have worked, for other clients that have the same. */
  fingerprints: new BoundedMap<string, true>(MAX_FINGERPRINTS),
  /** The errors of requests whose credentials had worked before. */
  laterFailures: new WeakSet<object>(),
}));

/** The source of all default clients, which are closed and created again as their users come and go. */
export const DEFAULT_SOURCE: object = processWide('default-credentials', () => ({}));

/** The credentials of one client. */
export class CredentialHistory {
  readonly #config: Config;
  readonly #source: Source;

  /**
   * @param client an SDK client, or a substitute without a `config`
   * @param source identifies the credentials. Default: the client's provider, which its views and document clients share
   */
  constructor(client: object, source?: object) {
    this.#config = (client as { config?: Config }).config ?? {};
    const { credentials } = this.#config;
    const key = source ?? (typeof credentials === 'function' ? credentials : client);
    this.#source = history.sources.get(key) ?? { hasWorked: false, recordedAt: Number.NEGATIVE_INFINITY };
    history.sources.set(key, this.#source);
  }

  /** Call it when AWS has accepted a request. */
  onAccepted(): void {
    const source = this.#source;
    source.hasWorked = true;
    if (performance.now() - source.recordedAt < RECORD_EVERY_MS) return;
    source.recordedAt = performance.now();
    void fingerprintOf(this.#config).then((fingerprint) => {
      if (fingerprint !== undefined) history.fingerprints.set(fingerprint, true);
    });
  }

  /** Call it with the error of a request. Once it has resolved, {@link followsSuccess} knows that error. */
  async onFailed(error: unknown): Promise<void> {
    if (!(error instanceof Error)) return;
    if (!this.#source.hasWorked && refusesCredentials(error)) {
      const fingerprint = await fingerprintOf(this.#config);
      if (fingerprint !== undefined && history.fingerprints.has(fingerprint)) this.#source.hasWorked = true;
    }
    if (this.#source.hasWorked) history.laterFailures.add(error);
  }
}

/** Whether the credentials of a failed request had worked before. @param error the SDK's error */
export const followsSuccess = (error: unknown): boolean => error instanceof Error && history.laterFailures.has(error);

/**
 * A hash of a client's current keys and of their destination, because keys that a local engine or one Region accepts may
 * be wrong elsewhere. Undefined if the client does not provide them.
 */
async function fingerprintOf({ credentials, region, endpoint }: Config): Promise<string | undefined> {
  if (credentials === undefined) return undefined;
  try {
    const { accessKeyId, secretAccessKey, sessionToken } = await credentials();
    const parts = [accessKeyId, secretAccessKey, sessionToken, await region?.(), await endpoint?.()];
    return hash('sha256', JSON.stringify(parts), 'base64');
  } catch {
    return undefined; // requests report a provider that fails
  }
}
