/** JSON encoding of users' values, for attributes that no condition inspects. */
import { show, TenureError } from './errors.js';

/**
 * Serialises a value, subject to a size limit.
 * @param what the value's name in messages: `The payload`
 * @returns undefined if the value is undefined
 * @throws TenureError `BadOption` if it is not serialisable, `RecordTooLarge` if it exceeds `maxBytes`
 */
export function encodeJson(what: string, value: unknown, maxBytes: number): string | undefined {
  const text = stringified(what, value);
  const bytes = text === undefined ? 0 : Buffer.byteLength(text);
  if (bytes <= maxBytes) return text;
  throw new TenureError(
    'RecordTooLarge',
    `${what} takes ${bytes} bytes as JSON, but the limit is ${maxBytes}. Store it elsewhere, such as in S3, and pass its key.`,
    { details: { bytes, most: maxBytes } },
  );
}

function stringified(what: string, value: unknown): string | undefined {
  try {
    return JSON.stringify(value);
  } catch (cause) {
    throw new TenureError('BadOption', `${what} must be serialisable as JSON, but is ${show(value)}.`, { cause });
  }
}

/** Parses JSON that may have been edited by hand. Returns undefined if it is invalid. */
export function tryParseJson(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}
