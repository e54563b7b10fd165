/** Classification of SDK errors by code, and as permanent or transient. */
import { expect, test } from 'vitest';
import { TenureError } from '../../../lib/base/errors.js';
import { classifyError } from '../../../lib/dynamo/failure.js';

const failed = (name: string, message: string) =>
  classifyError('The request', Object.assign(new Error(message), { name }));

test.each([
  ['ThrottlingException', 'throttlingReasons'],
  ['ProvisionedThroughputExceededException', 'ThrottlingReasons'],
])('the message of a %s names the limits in its `%s`, if it has any', (name, field) => {
  const messageWith = (reasons: unknown) =>
    classifyError('The request', Object.assign(new Error('Slow down'), { name, [field]: reasons })).message;
  const reasons = [{ reason: 'TableWriteKeyRangeThroughputExceeded' }, { reason: 'TableWriteAccountLimitExceeded' }];
  expect(messageWith(reasons)).toContain('TableWriteKeyRangeThroughputExceeded, TableWriteAccountLimitExceeded.');
  for (const none of [undefined, [], [{}], 'text']) expect(messageWith(none)).not.toContain('Throttling reasons');
});

test.each([
  ['ResourceNotFoundException', 'Requested resource not found', 'TableMissing', true],
  ['ValidationException', 'The provided key element does not match the schema', 'WrongKey', true],
  ['ValidationException', 'One of the required keys was not given a value', 'WrongKey', true],
  // The value is at fault, not the table: heartbeats continue without it.
  [
    'ValidationException',
    'Type mismatch for Index Key by Expected: S Actual: N IndexName: by',
    'RequestInvalid',
    false,
  ],
  ['ValidationException', 'Item size has exceeded the maximum allowed size', 'RequestInvalid', false],
  ['ValidationException', 'KMS key disabled error: arn:aws:kms:eu-west-1:1:key/k is disabled.', 'AccessDenied', true],
  ['ValidationException', 'The table has a key that this version has never heard of', 'RequestInvalid', false],
  ['Error', 'Region is missing from the reply of the proxy', 'RequestFailed', false],
  ['SerializationException', 'NUMBER_VALUE cannot be converted to String', 'RequestInvalid', false],
  ['AccessDeniedException', 'is not authorized to perform: dynamodb:UpdateItem', 'AccessDenied', true],
  ['AccessDenied', 'no', 'AccessDenied', true],
  ['UnrecognizedClientException', 'The security token included in the request is invalid.', 'AccessDenied', true],
  ['InvalidSignatureException', 'The request signature we calculated does not match', 'AccessDenied', true],
  ['InvalidSignatureException', 'Credential should be scoped to a valid region.', 'AccessDenied', true],
  ['IncompleteSignatureException', 'The request signature does not conform', 'AccessDenied', true],
  ['MissingAuthenticationTokenException', 'Missing Authentication Token', 'AccessDenied', true],
  ['ExpiredTokenException', 'The security token included in the request is expired', 'AccessDenied', true],
  ['NotAuthorized', 'no', 'AccessDenied', true],
  // From STS, when the provider assumes a role.
  ['InvalidClientTokenId', 'The security token included in the request is invalid.', 'AccessDenied', true],
  ['SignatureDoesNotMatch', 'The request signature we calculated does not match', 'AccessDenied', true],
  // The SDK corrects its clock.
  ['InvalidSignatureException', 'Signature expired: 20270101T000000Z is now earlier', 'RequestFailed', false],
  ['InvalidSignatureException', 'Signature not yet current: 20270101T000000Z', 'RequestFailed', false],
  ['SignatureDoesNotMatch', 'Signature expired: 20270101T000000Z is now earlier', 'RequestFailed', false],
  ['RequestExpired', 'Request has expired.', 'RequestFailed', false],
  [
    'CredentialsProviderError',
    "Token is expired. To refresh this SSO session run 'aws sso login'",
    'NoCredentials',
    true,
  ],
  ['Error', 'Resolved credential object is not valid', 'NoCredentials', true],
  ['Error', 'Invalid character in header content ["authorization"]', 'NoCredentials', true],
  ['Error', 'Region is missing', 'NoRegion', true],
  ['CredentialsProviderError', 'Could not load credentials from any providers', 'NoCredentials', true],
  // A credential provider's failure may be transient.
  ['CredentialsProviderError', 'connect ETIMEDOUT 169.254.169.254:80', 'RequestFailed', false],
  ['ProvisionedThroughputExceededException', 'Slow down', 'RequestFailed', false],
  ['InternalServerError', 'Internal', 'RequestFailed', false],
  ['TimeoutError', 'socket hang up', 'RequestFailed', false],
])('%s: %s', (name, message, code, permanent) => {
  expect(failed(name, message)).toMatchObject({ code, permanent, details: { name }, cause: { message } });
});

test('the message has the request, the cause and the remedy, in complete sentences', () => {
  expect(failed('ResourceNotFoundException', 'Requested resource not found').message).toMatch(
    /^The request failed with ResourceNotFoundException: Requested resource not found\. The table does not exist/,
  );
  expect(failed('Error', 'It is over!').message).toBe(
    'The request failed with Error: It is over! Its outcome is unknown. A read or an idempotent call is safe to repeat; otherwise check its effect first.',
  );
});

test('the message of a wrong signature omits the request that AWS quotes', () => {
  const quoted = "It does not match.\n\nThe Canonical String should have been\n'POST\nx-amz-security-token:secret'";
  expect(failed('InvalidSignatureException', quoted).message).toMatch(/: It does not match\. AWS refused the [^\n]*$/);
});

test('a thrown non-error is shown, and a TenureError is passed through', () => {
  expect(classifyError('The request', 'gone').message).toBe(
    'The request failed with string: "gone". Its outcome is unknown. A read or an idempotent call is safe to repeat; otherwise check its effect first.',
  );
  const known = new TenureError('RecordTooLarge', 'too large');
  expect(classifyError('The request', known)).toBe(known);
});
