/**
 * Reads credentials from their source again after a refusal, for the clients that Tenure creates. The SDK reads a
 * credentials file once in a process, and keeps keys without an expiry for ever.
 */
import type { DynamoDBClient } from '@aws-sdk/client-dynamodb';
import { realClock, sleep } from '../base/clock.js';
import { isBug } from '../base/errors.js';
import { Latch } from '../base/latch.js';
import { processWide } from '../base/process-wide.js';
import { CredentialHistory, followsSuccess } from './credential-history.js';
import { classifyError } from './failure.js';
import { refusesCredentials } from './refusals.js';
import type { CredentialObserver } from './send.js';

/** The pause after a reload doubles until a request is accepted. A reload may call STS or start a program. */
const MIN_PAUSE_MS = 1_000;
const MAX_PAUSE_MS = 10_000;
/** How long a refused request waits for a reload, so that a slow provider does not turn refusals into timeouts. */
const WAIT_MS = 250;
/** After this long, a reload that has not ended no longer holds up the next. */
const HUNG_MS = 60_000;

/** How often an incomplete file is read again without a further refusal. */
const MAX_REPEATS = 10;

/** A reload also replaces the SDK's copy of the file, with which new clients start, including the application's. */
const cachedFile = processWide('credentials-file', () => ({ isIncomplete: false }));

type Provider = DynamoDBClient['config']['credentials'];
export type Credentials = Awaited<ReturnType<Provider>>;

interface SdkClient {
  readonly config: { credentials: Provider; profile?: string | undefined };
}

/**
 * Creates a client that reloads its credentials when a request of `sendCommand` is refused.
 * @param create must add `settings` to the client's own. Each reload takes the provider of a new client, because a
 * provider that assumes a role keeps its source keys
 * @param source see {@link CredentialHistory}
 */
export function reloadingClient<Client extends SdkClient>(
  create: (settings: object) => Client,
  source?: object,
): Client & { sendPolicy: { credentials: CredentialObserver } } {
  const client = create({ ignoreCache: cachedFile.isIncomplete });
  const newProvider = () => create({ ignoreCache: true, profile: client.config.profile }).config.credentials;
  const credentials = new CredentialReloader(client, newProvider, new CredentialHistory(client, source));
  return Object.assign(client, { sendPolicy: { credentials } });
}

class CredentialReloader implements CredentialObserver {
  readonly #client: SdkClient;
  readonly #newProvider: () => Provider;
  readonly #history: CredentialHistory;
  /** The first keys of the current provider. They are kept because it may fail later. */
  #known: Promise<Credentials | undefined> | undefined;
  /** The profile with which the SDK first looked for keys. */
  #profile: string | undefined;
  #pauseMs = MIN_PAUSE_MS;
  /** When the next reload may start, on the monotonic clock. */
  #next = Number.NEGATIVE_INFINITY;
  #waiting: Promise<void> | undefined;
  #repeat: NodeJS.Timeout | undefined;

  constructor(client: SdkClient, newProvider: () => Provider, history: CredentialHistory) {
    this.#client = client;
    this.#newProvider = newProvider;
    this.#history = history;
  }

  onSending(): void {
    this.#profile ??= currentProfile();
  }

  onAccepted(): void {
    this.#history.onAccepted();
    void this.#currentKeys();
    this.#pauseMs = MIN_PAUSE_MS;
  }

  async onFailed(error: unknown): Promise<void> {
    await this.#history.onFailed(error);
    if (lacksConfiguration(error)) this.#profile = undefined; // the program may yet choose one
    if (!needsReload(error)) return;
    if (performance.now() >= this.#next) this.#start();
    await this.#waiting;
  }

  /** Also fixes the profile, once it has signed a request: the SDK would look up `AWS_PROFILE` at each refresh. */
  #currentKeys(): Promise<Credentials | undefined> {
    const { config } = this.#client;
    config.profile ??= this.#profile;
    this.#known ??= keysOf(() => config.credentials());
    return this.#known;
  }

  #start(repeats = 0): void {
    clearTimeout(this.#repeat);
    const ended = new Latch();
    this.#next = performance.now() + HUNG_MS;
    this.#waiting = sleep(realClock, WAIT_MS, ended);
    const onEnded = () => {
      this.#next = performance.now() + this.#pauseMs;
      if (cachedFile.isIncomplete && repeats < MAX_REPEATS)
        this.#repeat = setTimeout(() => this.#start(repeats + 1), this.#pauseMs).unref();
      this.#pauseMs = Math.min(MAX_PAUSE_MS, 2 * this.#pauseMs);
      ended.set();
    };
    this.#reload().then(onEnded, onEnded); // after a failure the old keys stay, and requests report their refusal
  }

  async #reload(): Promise<void> {
    const known = await this.#currentKeys();
    const provider = this.#newProvider();
    const found = await keysOf(provider);
    if (isFromProfile(known)) {
      // While the file is empty or half written, the SDK goes on to the host's role, which is another identity.
      cachedFile.isIncomplete = !isFromProfile(found);
      if (cachedFile.isIncomplete) return;
    }
    if (found === undefined || (known !== undefined && areSameKeys(found, known))) return;
    this.#known = Promise.resolve(found);
    this.#client.config.credentials = provider;
  }
}

/** Empty for keys in the environment, which the SDK ignores if any profile is named. */
function currentProfile(): string {
  const { AWS_PROFILE, AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY } = process.env;
  return AWS_PROFILE || (AWS_ACCESS_KEY_ID && AWS_SECRET_ACCESS_KEY ? '' : 'default');
}

const lacksConfiguration = (error: unknown): boolean =>
  !isBug(error) && ['NoCredentials', 'NoRegion'].includes(classifyError('The request', error).code);

/** A provider that has worked may be failing on the SDK's copy of a file that was half written. */
const needsReload = (error: unknown): boolean =>
  error instanceof Error &&
  (refusesCredentials(error) || (error.name === 'CredentialsProviderError' && followsSuccess(error)));

export const areSameKeys = (one: Credentials, other: Credentials): boolean =>
  one.accessKeyId === other.accessKeyId &&
  one.secretAccessKey === other.secretAccessKey &&
  one.sessionToken === other.sessionToken;

const isFromProfile = (keys: (Credentials & { $source?: object }) | undefined): boolean =>
  Object.keys(keys?.$source ?? {}).some((feature) => feature.startsWith('CREDENTIALS_PROFILE'));

export async function keysOf(provider: () => Promise<Credentials>): Promise<Credentials | undefined> {
  try {
    return await provider();
  } catch {
    return undefined;
  }
}
