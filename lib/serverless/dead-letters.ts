/**
 * Sends malformed input to the dead-letter queue with the reason, so that it never blocks later input. SQS's own
 * redrive omits the reason, and a stream's failure destination omits the record.
 */

/** Sends one message to the dead-letter queue. If it rejects, the malformed input is retried. */
export type SendDeadLetter = (body: string, attributes: Readonly<Record<string, string>>) => Promise<void>;

/** The maximum length of the reason. */
const MAX_REASON = 1_000;
/** Leaves room for the attributes within a queue's limit of 256 KB. */
const MAX_BODY_BYTES = 200_000;

/**
 * Sends malformed input to the dead-letter queue.
 * @param input the original message, record or event. A string is sent as it is, anything else as JSON
 * @param source the function that rejected it
 * @param reason the expected and the actual input
 */
export async function sendMalformed(
  send: SendDeadLetter,
  input: unknown,
  source: string,
  reason: string,
): Promise<void> {
  const body = typeof input === 'string' ? input : (JSON.stringify(input) ?? String(input));
  // An SQS body must not be empty and may contain only XML characters, which excludes most control characters.
  await send(body === '' ? '""' : truncate(escapeForSqs(body)), {
    source,
    reason: escapeForSqs(reason).slice(0, MAX_REASON),
  });
}

/** Truncates an oversized body. The queue would reject it, and it would be retried forever. */
function truncate(body: string): string {
  if (Buffer.byteLength(body) <= MAX_BODY_BYTES) return body;
  return `${Buffer.from(body).subarray(0, MAX_BODY_BYTES)}... (cut)`;
}

/** Escapes the characters that SQS forbids. Invalid Unicode becomes the replacement character. */
function escapeForSqs(text: string): string {
  return Buffer.from(text)
    .toString()
    .replace(/[\p{Cc}\ufffe\uffff]/gu, (character) =>
      '\t\n\r'.includes(character) ? character : `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`,
    );
}
