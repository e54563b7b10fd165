/** Detects a successful reply without the data that was asked for. A store would take it for a missing item. */
import { TenureError } from '../base/errors.js';

const TESTING_ADVICE = 'A mocked client cannot evaluate conditions: use `tenure/testing` or `tenure dev` in tests.';

/** The member that DynamoDB always returns for this input, if there is one. */
function requiredMember(input: Readonly<Record<string, unknown>>): string | undefined {
  if (input.ReturnValues === 'ALL_NEW') return 'Attributes';
  const listsItems = (input.KeyConditionExpression ?? input.FilterExpression) !== undefined;
  // A count only guards a limit, so a table in memory works without it.
  if (listsItems && input.Select !== 'COUNT') return 'Items';
  return (input.RequestItems ?? input.Statements) === undefined ? undefined : 'Responses';
}

/** The error for such a reply. It is transient if the reply came over HTTP, and permanent if the client made it up. */
export function incompleteReplyError(command: object, output: unknown): Error | undefined {
  const member = requiredMember((command as { input?: Record<string, unknown> }).input ?? {});
  const reply = output as { readonly $metadata?: { httpStatusCode?: number }; [member: string]: unknown } | undefined;
  if (reply && (member === undefined || reply[member] !== undefined)) return undefined;
  const lack = member === undefined ? 'no reply' : `a reply without \`${member}\``;
  if (reply?.$metadata?.httpStatusCode === undefined) {
    const details = { permanent: true };
    return new TenureError('BadOption', `The DynamoDB client returned ${lack}. ${TESTING_ADVICE}`, { details });
  }
  const message = `Got ${lack}. Check the endpoint and any proxy, or replace a mocked client with \`tenure/testing\``;
  return Object.assign(new Error(message), { name: 'IncompleteReply' });
}
