/** The JSON of an input and of a result. No message shows either, because they may be secrets. */
import { hash } from 'node:crypto';
import { TenureError } from '../../base/errors.js';
import { isPlainObject, JsonLoss, stringifyWhole } from '../../base/json-loss.js';
import { tryParseJson } from '../../base/json-text.js';
import { MAX_VALUE_BYTES } from '../dynamodb.js';

/** A value after `JSON.stringify()` and `JSON.parse()`. A `Date` becomes a string. */
export type AsJson<T> =
  T extends Record<'toJSON', () => infer J> ? J : T extends object ? { [K in keyof T]: AsJson<T[K]> } : T;

/**
 * The SHA-256 of the input's canonical JSON, as RFC 8785 defines it.
 * @throws TenureError `BadOption`
 */
export function hashOfInput(input: unknown): string | undefined {
  const text = jsonOf('`input`', input);
  return text === undefined ? undefined : hash('sha256', canonical(JSON.parse(text)), 'base64url');
}

/** `JSON.stringify()` would put members with integer names first, whatever their order. */
function canonical(value: unknown): string {
  if (typeof value !== 'object' || value === null) return JSON.stringify(value);
  if (Array.isArray(value)) return `[${value.map(canonical).join(',')}]`;
  const members = Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1));
  return `{${members.map(([name, member]) => `${JSON.stringify(name)}:${canonical(member)}`).join(',')}}`;
}

/** @throws TenureError `BadOption` or `RecordTooLarge` */
export function encodeResult(result: unknown): string | undefined {
  const text = jsonOf('The result', result);
  const bytes = Buffer.byteLength(text ?? '');
  if (bytes <= MAX_VALUE_BYTES) return text;
  throw new TenureError(
    'RecordTooLarge',
    `The result takes ${bytes} bytes as JSON, but the limit is ${MAX_VALUE_BYTES}. Store it elsewhere, and pass its key.`,
    { details: { bytes, most: MAX_VALUE_BYTES } },
  );
}

/**
 * A result that an operator has typed. Callers get its numbers as JavaScript's, which cannot hold a long id.
 * @throws TenureError `BadOption` unless the text is JSON whose numbers fit
 */
export function parseTypedResult(text: string): unknown {
  if (tryParseJson(text) === undefined)
    throw new TenureError(
      'BadOption',
      'The result must be JSON, such as {"charge":"ch_42"} or "text". Check its quotes.',
    );
  return JSON.parse(text, (_name, part: unknown) => {
    if (typeof part !== 'number' || Math.abs(part) <= Number.MAX_SAFE_INTEGER) return part;
    throw new TenureError(
      'BadOption',
      'The result has a number beyond 2^53, which can lose digits. Write it as a string.',
    );
  });
}

function jsonOf(what: string, value: unknown): string | undefined {
  const refused = (why: string): TenureError =>
    new TenureError('BadOption', `${what} must be plain JSON data, but ${why}. Convert it, or leave it out.`);
  if (typeof value === 'function' || typeof value === 'symbol') throw refused(`is a ${typeof value}`);
  try {
    return stringifyWhole(value, emptiedObject);
  } catch (error) {
    throw refused(error instanceof JsonLoss ? error.message : 'has a BigInt, a cycle, or a `toJSON()` that throws');
  }
}

/** Any object whose contents JSON would drop, such as a `Response`, or an instance with only private fields. */
function emptiedObject(value: unknown): string | undefined {
  if (typeof value !== 'object' || value === null || Array.isArray(value)) return undefined;
  const tag = Object.prototype.toString.call(value).slice('[object '.length, -1);
  if (tag !== 'Object') return `an object of the class ${tag}`;
  const isEmptied = !isPlainObject(value) && Object.keys(value).length === 0;
  return isEmptied ? `an object of the class ${value.constructor?.name}` : undefined;
}
