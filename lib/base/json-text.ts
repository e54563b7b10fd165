/** Values of users as text of JSON, for items in which no condition looks at them. */
import { show, TenureError } from './errors.js';

/**
 * @param what for messages: `The payload`
 * @returns undefined for undefined
 * @throws TenureError `BadOption` for what JSON cannot hold, `RecordTooLarge` over `mostBytes`
 */
export function jsonText(what: string, value: unknown, mostBytes: number): string | undefined {
  const text = stringified(what, value);
  const bytes = text === undefined ? 0 : Buffer.byteLength(text);
  if (bytes <= mostBytes) return text;
  throw new TenureError(
    'RecordTooLarge',
    `${what} takes ${bytes} bytes as JSON, and may take ${mostBytes}. Keep it elsewhere, in S3 say, and put its key here.`,
    { details: { bytes, most: mostBytes } },
  );
}

function stringified(what: string, value: unknown): string | undefined {
  try {
    return JSON.stringify(value);
  } catch (cause) {
    throw new TenureError('BadOption', `${what} must be what JSON can hold, but is ${show(value)}.`, { cause });
  }
}

/** The value of a text that somebody may have edited; undefined if it is no JSON. */
export function fromJsonText(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}
