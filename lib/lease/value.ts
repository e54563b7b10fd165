/** Validation of proclaimed values against DynamoDB's rules, before anything is sent. */
import type { AttributeValue } from '@aws-sdk/client-dynamodb';
import { show, TenureError } from '../base/errors.js';
import { exactValue, itemBytes, toItem, valueBytes } from '../dynamo/item.js';
import type { LeaseKeys } from './key.js';
import { FORMAT, type LeaseRecord, MAX_RECORD_BYTES } from './record.js';

/** The maximum size of a proclaimed value, in bytes as DynamoDB counts them. */
const MAX_VALUE_BYTES = 400;
/** DynamoDB's limit on nested lists and maps within an attribute. */
const MAX_LEVELS = 31;

/**
 * Validates and deep-copies a value, so that later mutations have no effect.
 * @throws TenureError `BadOption` if DynamoDB cannot store it, `RecordTooLarge` if it exceeds {@link MAX_VALUE_BYTES}
 */
export function copyValue(value: unknown): unknown {
  if (value === undefined) return undefined;
  const attribute = attributeOf(value);
  const bytes = valueBytes(attribute);
  if (bytes <= MAX_VALUE_BYTES) return exactValue(copyOf(attribute));
  throw new TenureError(
    'RecordTooLarge',
    `\`value\` takes ${bytes} bytes, and at most ${MAX_VALUE_BYTES} fit beside the lease: every heartbeat rewrites it. ` +
      'Proclaim an address or a key, and keep the rest in an item of its own.',
    { details: { bytes, most: MAX_VALUE_BYTES } },
  );
}

/** Copies binary values, which the SDK's marshalling does not. */
function copyOf(value: AttributeValue): AttributeValue {
  const { B, BS, L, M } = value;
  if (B !== undefined) return { B: Uint8Array.from(B) };
  if (BS !== undefined) return { BS: BS.map((bytes) => Uint8Array.from(bytes)) };
  if (L !== undefined) return { L: L.map(copyOf) };
  if (M !== undefined) return { M: Object.fromEntries(Object.entries(M).map(([name, part]) => [name, copyOf(part)])) };
  return value;
}

function attributeOf(value: unknown): AttributeValue {
  try {
    if (hasReservedKey(value))
      throw new TypeError('it has a key `__proto__` or `constructor`, which the SDK cannot send');
    const attribute = toItem({ value }).value;
    if (attribute === undefined) throw new TypeError('it is undefined after marshalling');
    const violation = findViolation(attribute, MAX_LEVELS);
    if (violation !== undefined) throw new TypeError(violation);
    return attribute;
  } catch (cause) {
    throw new TenureError(
      'BadOption',
      `\`value\` must be storable in DynamoDB (string, number, boolean, null, array, plain object), but is ${show(value)}: ` +
        `${cause instanceof Error ? cause.message : show(cause)}.`,
      { cause },
    );
  }
}

/** Checked before marshalling, because the SDK drops `__proto__` and detects types by `constructor`. */
export function hasReservedKey(value: unknown, levelsLeft = MAX_LEVELS + 1): boolean {
  if (typeof value !== 'object' || value === null || levelsLeft === 0) return false;
  const parts = value instanceof Map ? [...value.values()] : ArrayBuffer.isView(value) ? [] : Object.values(value);
  const has = (key: string) => (value instanceof Map ? value.has(key) : Object.hasOwn(value, key));
  return has('__proto__') || has('constructor') || parts.some((part) => hasReservedKey(part, levelsLeft - 1));
}

/** Describes a part of the value that the SDK would send but DynamoDB would always reject. */
function findViolation(value: AttributeValue, levelsLeft: number): string | undefined {
  const { S, N, B, SS, NS, BS, L, M } = value;
  const texts = [...(S === undefined ? [] : [S]), ...(SS ?? []), ...Object.keys(M ?? {})];
  if (!texts.every(isUnicode)) return 'it has text that is not Unicode';
  const numbers = [...(N === undefined ? [] : [N]), ...(NS ?? [])];
  if (!numbers.every(isDynamoNumber)) return 'it has a number out of range, or with more than 38 digits';
  const members = SS ?? NS?.map(canonicalNumber) ?? BS?.map((bytes) => Buffer.from(bytes).toString('base64'));
  if (members !== undefined && new Set(members).size < members.length) return 'it has a set with equal members';
  if (members?.includes('')) return 'it has a set with an empty member';
  if (members?.length === 0) return 'it has an empty set';
  if (B !== undefined && !(B instanceof Uint8Array)) return 'it has binary data of an unsupported type';
  if (M !== undefined && Object.hasOwn(M, '')) return 'it has an empty key';
  const parts = L ?? (M && Object.values(M));
  if (parts === undefined) return undefined;
  if (levelsLeft === 0) return `it is nested over ${MAX_LEVELS} levels deep`;
  for (const part of parts) {
    const violation = findViolation(part, levelsLeft - 1);
    if (violation !== undefined) return violation;
  }
  return undefined;
}

/** A lone surrogate cannot be sent, or comes back as a different character. */
const isUnicode = (text: string): boolean => Buffer.from(text).toString() === text;

const NUMBER = /^-?(\d+)(?:\.(\d+))?(?:e([+-]?\d+))?$/i;

function isDynamoNumber(text: string): boolean {
  if (!NUMBER.test(text)) return false;
  const size = Math.abs(Number(text));
  return digitsOf(text).length <= 38 && (size === 0 || (size >= 1e-130 && size < 1e126));
}

const digitsOf = (text: string): string =>
  text
    .replace(/e.*$/i, '')
    .replace(/\D/g, '')
    .replace(/^0+|0+$/g, '');

/** Normalises a number: `1`, `1.0` and `10e-1` are the same member of a set. */
function canonicalNumber(text: string): string {
  const [, before = '', after = '', exponent = '0'] = NUMBER.exec(text) ?? [];
  const digits = digitsOf(text);
  if (digits === '') return '0';
  const trailing = (before + after).length - (before + after).replace(/0+$/, '').length;
  const scale = Number(exponent) - after.length + trailing;
  return `${text.startsWith('-') ? '-' : ''}${digits}e${scale}`;
}

/**
 * Checks that a record fits in one write unit.
 * @throws TenureError `RecordTooLarge`, with the record's size
 */
export function checkFits({ title, pk, sk }: LeaseKeys, record: LeaseRecord): void {
  const bytes = itemBytes(toItem({ pk, sk, format: FORMAT, ...record }));
  if (bytes < MAX_RECORD_BYTES) return;
  throw new TenureError(
    'RecordTooLarge',
    `The record of ${title} would take ${bytes} bytes; it must stay under ${MAX_RECORD_BYTES}, so that a ` +
      'heartbeat costs one write unit. Shorten the value, the ids of the candidates, or the reason of the challenge.',
    { details: { bytes, most: MAX_RECORD_BYTES } },
  );
}
