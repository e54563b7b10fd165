/**
 * Replaces the SDK's provider chain (`@aws-sdk/credential-provider-node`), whose support for profiles, SSO and EC2 is a
 * third of a small bundle. Lambda provides a role's credentials in one of two ways.
 */

/** The shape that the SDK expects. */
interface Credentials {
  readonly accessKeyId: string;
  readonly secretAccessKey: string;
  readonly sessionToken?: string;
  readonly expiration?: Date;
}

/** The timeout for the credentials endpoint, which is on the same host. */
const LIMIT_MS = 2_000;

/** The SDK's clients import this name. They cache its result until shortly before `expiration`. */
export function defaultProvider(): () => Promise<Credentials> {
  return async () => {
    const { AWS_CONTAINER_CREDENTIALS_FULL_URI: endpoint } = process.env;
    return endpoint === undefined ? fromVariables() : fromEndpoint(endpoint);
  };
}

/** The usual case. These credentials outlive the execution environment. */
function fromVariables(): Credentials {
  const { AWS_ACCESS_KEY_ID: accessKeyId, AWS_SECRET_ACCESS_KEY: secretAccessKey } = process.env;
  const { AWS_SESSION_TOKEN: sessionToken } = process.env;
  if (accessKeyId && secretAccessKey) return { accessKeyId, secretAccessKey, ...(sessionToken && { sessionToken }) };
  throw new Error(
    'A function needs AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or AWS_CONTAINER_CREDENTIALS_FULL_URI, in its ' +
      'environment: Lambda sets them for its role. To use other credentials, pass `credentials` to the client.',
  );
}

/** For environments that outlive their first credentials, because they are restored from a snapshot or run for days. */
async function fromEndpoint(endpoint: string): Promise<Credentials> {
  const { AWS_CONTAINER_AUTHORIZATION_TOKEN: authorization } = process.env;
  const response = await fetch(endpoint, {
    headers: authorization === undefined ? {} : { authorization },
    signal: AbortSignal.timeout(LIMIT_MS),
  });
  if (!response.ok) throw new Error(`The credentials endpoint of the function responded with ${response.status}.`);
  const { AccessKeyId, SecretAccessKey, Token, Expiration } = (await response.json()) as Record<string, string>;
  if (!AccessKeyId || !SecretAccessKey || !Expiration) {
    throw new Error('The credentials endpoint of the function responded without a key, a secret or an expiration.');
  }
  return {
    accessKeyId: AccessKeyId,
    secretAccessKey: SecretAccessKey,
    expiration: new Date(Expiration),
    ...(Token && { sessionToken: Token }),
  };
}
