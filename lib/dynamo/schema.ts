/**
 * Item schemas: the name, type and bounds of each attribute. The parser here and the write conditions of `expression.ts` derive from the
 * same schema, so they reject the same items, except for fractional numbers, which a condition cannot detect.
 */
import { show, TenureError } from '../base/errors.js';
import { truncateText } from '../base/plain-text.js';
import { redactSecret } from '../base/redaction.js';
import { exactValue, type Item, plain, valueBytes } from './item.js';

/** The type and range of an attribute. String sizes are in UTF-8 bytes. */
export type Bounds =
  | { readonly type: 'N'; readonly min: number; readonly max: number }
  | { readonly type: 'S'; readonly min: number; readonly max: number }
  | { readonly type: 'B'; readonly min: number; readonly max: number }
  | { readonly type: 'BOOL' }
  /** A non-empty set of strings. */
  | { readonly type: 'SS' }
  | { readonly type: 'M'; readonly of: Attributes }
  /** Any type, for users' values. A condition cannot check its size. */
  | { readonly type: 'any'; readonly max: number };

export interface Attribute {
  readonly bounds: Bounds;
  readonly optional: boolean;
}

/** The schema of an item or a nested map. */
export type Attributes = Readonly<Record<string, Attribute>>;

export const required = (bounds: Bounds): Attribute => ({ bounds, optional: false });
export const optional = (bounds: Bounds): Attribute => ({ bounds, optional: true });
export const integer = (min: number, max = Number.MAX_SAFE_INTEGER): Bounds => ({ type: 'N', min, max });
export const text = (min: number, max: number): Bounds => ({ type: 'S', min, max });
export const flag: Bounds = { type: 'BOOL' };
/** Epoch milliseconds, up to the maximum of a `Date`. */
export const time = integer(0, 8.64e15);

/**
 * Parses the attributes that the schema names, and ignores the others.
 * @param what the item's name in messages: `record of election "billing"`
 * @throws TenureError `NewerFormat` or `MalformedRecord`, with the item in `details.item`
 */
export function parse(what: string, attributes: Attributes, item: Item): Record<string, unknown> {
  rejectNewerFormat(what, attributes, item);
  return parseMap(attributes, item, (path, expected) => malformed(what, attributes, item, path, expected));
}

type ErrorFactory = (path: string, expected: string) => TenureError;

function parseMap(attributes: Attributes, from: Item, errorFor: ErrorFactory, path = ''): Record<string, unknown> {
  const read: Record<string, unknown> = {};
  for (const name of Object.keys(attributes)) {
    const { bounds, optional } = attributes[name]!;
    const value = Object.hasOwn(from, name) ? from[name] : undefined;
    if (value === undefined && optional) continue;
    read[name] = parseValue(bounds, value, errorFor, path + name);
  }
  return read;
}

function parseValue(bounds: Bounds, value: Item[string] | undefined, errorFor: ErrorFactory, path: string): unknown {
  switch (bounds.type) {
    case 'N': {
      const number = parseInteger(value?.N);
      if (number !== undefined && number >= bounds.min && number <= bounds.max) return number;
      throw errorFor(path, `a whole number${rangeOf(bounds)} (N)`);
    }
    case 'S': {
      const bytes = value?.S === undefined ? -1 : Buffer.byteLength(value.S);
      if (bytes >= bounds.min && bytes <= bounds.max) return value!.S;
      throw errorFor(path, `a string of ${bounds.min} to ${bounds.max} bytes (S)`);
    }
    case 'B': {
      const bytes = value?.B?.byteLength ?? -1;
      if (bytes >= bounds.min && bytes <= bounds.max) return value!.B;
      throw errorFor(path, `${bounds.min} to ${bounds.max} bytes (B)`);
    }
    case 'BOOL':
      if (value?.BOOL !== undefined) return value.BOOL;
      throw errorFor(path, 'true or false (BOOL)');
    case 'SS':
      if (value?.SS !== undefined) return value.SS;
      throw errorFor(path, 'a set of strings (SS)');
    case 'M':
      if (value?.M !== undefined) return parseMap(bounds.of, value.M, errorFor, `${path}.`);
      throw errorFor(path, `a map {${Object.keys(bounds.of).join(', ')}}`);
    case 'any':
      if (value !== undefined && valueBytes(value) > bounds.max) throw errorFor(path, `at most ${bounds.max} bytes`);
      return value && exactValue(value);
  }
}

function rangeOf({ min, max }: { readonly min: number; readonly max: number }): string {
  if (max < Number.MAX_SAFE_INTEGER) return ` from ${min} to ${max}`;
  return min === Number.MIN_SAFE_INTEGER ? '' : ` of at least ${min}`;
}

/**
 * Checks the digits before converting: as a float, 1.00000000000000000001 would become 1, which no condition would
 * match.
 */
function parseInteger(text = ''): number | undefined {
  if (/^\d{1,15}$/.test(text)) return Number(text); // fast path
  const [, before, after = '', exponent = '0'] = /^(-?\d+)(?:\.(\d+?)0*)?(?:e([+-]?\d{1,3}))?$/i.exec(text) ?? [];
  const places = after.length - Number(exponent);
  if (places > 0 && /[1-9]/.test((before + after).slice(-places))) return undefined;
  const number = Number(`${before}.${after}e${exponent}`);
  return Number.isSafeInteger(number) ? number + 0 : undefined;
}

/** An item in a newer format is not malformed, and is left to the version that supports it. */
function rejectNewerFormat(what: string, attributes: Attributes, item: Item): void {
  const format = parseInteger(item.format?.N);
  const known = attributes.format?.bounds;
  if (format === undefined || known?.type !== 'N' || format <= known.max) return;
  throw new TenureError(
    'NewerFormat',
    `The ${what} has format ${format}, but this version supports format ${known.max}. ` +
      'It is left untouched. Run the version that wrote it, or a newer one.',
    { details: { item: shownItem(attributes, item) } },
  );
}

/** Errors truncate longer attribute values. */
const MAX_SHOWN_CHARS = 200;

/** The item for an error's details: its key and the schema's attributes, truncated. */
function shownItem(attributes: Attributes, item: Item): Record<string, unknown> {
  const shown: Record<string, unknown> = {};
  for (const name of ['pk', 'sk', ...Object.keys(attributes)]) {
    const value = Object.hasOwn(item, name) ? item[name] : undefined;
    if (value === undefined) continue;
    const bounds = attributes[name]?.bounds;
    const complete =
      bounds?.type === 'M' && value.M !== undefined ? shownItem(bounds.of, value.M) : plain({ value }).value;
    const text = show(complete);
    shown[name] = text.length > MAX_SHOWN_CHARS ? `${truncateText(text, MAX_SHOWN_CHARS)}...` : complete;
  }
  return shown;
}

/** The error for an item with an invalid attribute. */
export function malformed(
  what: string,
  attributes: Attributes,
  item: Item,
  attribute: string,
  expected: string,
): TenureError {
  const shown = shownItem(attributes, item);
  const [name, member] = attribute.split('.') as [string, string?];
  const value = Object.hasOwn(item, name) ? item[name] : undefined;
  const found = member === undefined ? value : value?.M?.[member];
  const text = found === undefined ? 'nothing' : show(redactSecret(member ?? name, plain({ found }).found));
  return new TenureError(
    'MalformedRecord',
    `The ${what} is malformed: \`${attribute}\` must be ${expected}, but is ${text}. ` +
      'It is left untouched. Repair the item by hand; no restart is needed. ' +
      `The item: ${show(shown)}`,
    { details: { attribute, expected, item: shown } },
  );
}
