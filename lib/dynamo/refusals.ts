/**
 * Recognises the SDK's errors for requests that AWS refused before it acted on them. The names are those of DynamoDB's
 * developer guide and of the errors common to all services, which also come from STS when a provider assumes a role.
 */

const CREDENTIAL_NAMES: readonly string[] = [
  'UnrecognizedClientException',
  'InvalidClientTokenId',
  'InvalidSignatureException',
  'SignatureDoesNotMatch',
  'IncompleteSignature',
  'IncompleteSignatureException',
  'MissingAuthenticationToken',
  'MissingAuthenticationTokenException',
  'ExpiredToken',
  'ExpiredTokenException',
  'OptInRequired',
];

export const PERMISSION_NAMES: readonly string[] = ['AccessDenied', 'AccessDeniedException', 'NotAuthorized'];

export const THROTTLED_NAMES: readonly unknown[] = [
  'ThrottlingException',
  'ProvisionedThroughputExceededException',
  'RequestLimitExceeded',
];

type Failure = Pick<Error, 'name' | 'message'>;

/** Whether the signature's time was refused. Only the message tells that from a wrong secret key. */
export const refusesClock = ({ name, message }: Failure): boolean =>
  name === 'RequestExpired' || /^Signature (expired|not yet current)/.test(message);

export const refusesCredentials = (failure: Failure): boolean =>
  CREDENTIAL_NAMES.includes(failure.name) && !refusesClock(failure);

/** After its first line, the message of a refused signature quotes the request, including its session token. */
export const withoutRequest = (message: string): string => message.split('\n', 1)[0]!;
