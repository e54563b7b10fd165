/** A checkpoint's value, and the JSON in which it is stored. */
import { show, TenureError } from '../../base/errors.js';
import { stringifyWhole } from '../../base/json-loss.js';
import { messageOf } from '../../base/thrown.js';
import type { Titled } from '../../lease/attributes.js';

/** With the longest name and owner token, the fence item then still takes one write unit. */
const MAX_CHECKPOINT_BYTES = 700;

/** @throws TenureError `BadOption` or `RecordTooLarge` */
export function jsonOf(value: unknown): string | undefined {
  if (value === undefined) return undefined;
  const json = stringify(value);
  const bytes = Buffer.byteLength(json);
  if (bytes <= MAX_CHECKPOINT_BYTES) return json;
  throw new TenureError(
    'RecordTooLarge',
    `The checkpoint takes ${bytes} bytes as JSON, but at most ${MAX_CHECKPOINT_BYTES} fit. Save a cursor or a key, and ` +
      "put the rest into the save's `items`.",
    { details: { bytes, most: MAX_CHECKPOINT_BYTES } },
  );
}

function stringify(value: unknown): string {
  try {
    const json = stringifyWhole(value, alsoLost);
    if (json === undefined) throw new TypeError('its toJSON() returns nothing');
    return json;
  } catch (cause) {
    const message = `A checkpoint must be JSON, but is ${show(value)}: ${messageOf(cause)}. Convert it, such as to a string.`;
    throw new TenureError('BadOption', message, { cause });
  }
}

/** A cursor must come back exactly. JSON would turn these into `null` or `{}`, or leave them out. */
function alsoLost(part: unknown): string | undefined {
  const isLost =
    typeof part === 'function' ||
    typeof part === 'symbol' ||
    (typeof part === 'number' && !Number.isFinite(part)) ||
    [Map, Set, Promise].some((kind) => part instanceof kind);
  return isLost ? show(part) : undefined;
}

/** @throws TenureError `MalformedRecord` */
export function parseCheckpoint({ title }: Titled, json: string | undefined): unknown {
  try {
    return json === undefined ? undefined : JSON.parse(json);
  } catch (cause) {
    throw new TenureError(
      'MalformedRecord',
      `The checkpoint of ${title} is damaged: the attribute \`checkpoint\` of its fence item must be a ` +
        'string of JSON. Repair or remove that attribute, or save a new value.',
      { cause, details: { attribute: 'checkpoint', expected: 'a string of JSON' } },
    );
  }
}
