/** Serialises a user's value, and refuses one whose contents JSON would drop without a word. */
import { types } from 'node:util';

/** Its message names the kind of the part, and never the part itself, which may be a secret. */
export class JsonLoss extends TypeError {}

/** Comparing or hashing a value needs a stack frame for each level, here and in other languages. */
const MAX_LEVELS = 1_000;

/** By name, because libraries have their own copies of these classes. */
const WEB_COLLECTIONS = ['Headers', 'URLSearchParams', 'FormData'];
const WEB_FILES = ['Blob', 'File'];

export class JsonTooDeep extends JsonLoss {}

/** Names a part that a caller refuses besides the usual ones, also inside an instance of a class. */
export type StricterRule = (part: unknown) => string | undefined;

/** Of any realm. */
export function isPlainObject(value: object): boolean {
  const prototype = Object.getPrototypeOf(value);
  return prototype === null || Object.getPrototypeOf(prototype) === null;
}

/**
 * As `JSON.stringify()`. It does not search the fields of an instance of a class, which may hold a private cache.
 * @throws JsonLoss for a promise, an iterator, or a built-in collection or buffer with contents, and for too many levels;
 * the errors of `JSON.stringify()`
 */
export function stringifyWhole(value: unknown, stricter?: StricterRule): string | undefined {
  const inInstance = new WeakSet<object>();
  const levels = new WeakMap<object, number>();
  return JSON.stringify(value, function (this: object, _name, part: unknown) {
    const isSearched = !inInstance.has(this) && (Array.isArray(this) || isPlainObject(this));
    if (typeof part === 'object' && part !== null) {
      inInstance[isSearched ? 'delete' : 'add'](part);
      const level = (levels.get(this) ?? 0) + 1;
      if (level > MAX_LEVELS) throw new JsonTooDeep(`it is nested more than ${MAX_LEVELS} levels deep`);
      levels.set(part, level);
    }
    const lost = (isSearched ? emptiedKind(part) : undefined) ?? stricter?.(part);
    if (lost !== undefined) throw new JsonLoss(`JSON cannot hold ${lost}`);
    return part;
  });
}

export const mayBeTooDeep = (json: string): boolean =>
  json.length > 2 * MAX_LEVELS && json.split(/[[{]/, MAX_LEVELS + 2).length > MAX_LEVELS + 1;

function emptiedKind(part: unknown): string | undefined {
  if (typeof part !== 'object' || part === null) return undefined;
  const { then, next } = part as { then?: unknown; next?: unknown };
  if (typeof then === 'function') return 'a promise';
  if (typeof next === 'function' && (Symbol.iterator in part || Symbol.asyncIterator in part)) return 'an iterator';
  if (types.isMap(part) && part.size > 0) return 'a Map';
  if (types.isSet(part) && part.size > 0) return 'a Set';
  if ((types.isAnyArrayBuffer(part) || types.isDataView(part)) && part.byteLength > 0) return 'a buffer';
  if (Array.isArray(part) || isPlainObject(part)) return undefined;
  const tag = Object.prototype.toString.call(part).slice('[object '.length, -1);
  const hasContents =
    (WEB_COLLECTIONS.includes(tag) && !(part as Headers).keys().next().done) ||
    (WEB_FILES.includes(tag) && (part as Blob).size > 0);
  return hasContents ? `an object of the class ${tag}` : undefined;
}

/** JSON turns these numbers into `null`. A result may have them, because its work is done by then. */
export const nonFinite: StricterRule = (part) =>
  typeof part === 'number' && !Number.isFinite(part) ? 'NaN or Infinity' : undefined;
