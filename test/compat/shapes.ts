/**
 * Structural comparison of two versions of an interface. TypeScript types, commands, JSON schemas and JSON output are all
 * translated into shapes, so the rules for a breaking change exist once.
 */

/** A kind (`string`, `AbortSignal`), a JSON literal (`"lost"`), a reference (`#name`), a union, or a structure. */
export type Shape = string | Shape[] | Structure;

interface Structure {
  readonly kind: string;
  /** The members of an object or the parameters of a function. The key of an optional one ends in `?`. */
  readonly members?: Record<string, Shape>;
  readonly returns?: Shape;
  /** Type arguments, such as the element of an array. */
  readonly of?: Shape[];
  /** Constraints on input, as in JSON Schema: `minimum`, `maxLength`, `pattern`. */
  readonly limits?: Record<string, unknown>;
  /** Programs get these objects from the package and never write their own, so a new member breaks nothing. */
  readonly opaque?: boolean;
  readonly literal?: string;
}

export interface Model {
  /** Functions, classes, commands and routes. */
  readonly values: Record<string, Shape>;
  /** Exported types. Each is input, output or both, depending on how the values use it. */
  readonly types?: Record<string, Shape>;
  /** The targets of references. Their names appear in messages and are not compared. */
  readonly named?: Record<string, Shape>;
  /** For kinds that dependencies declare, the kinds that they extend or implement. */
  readonly supertypes?: Record<string, string[]>;
}

/** Programs supply input, which must not narrow, and receive output, which must not lose anything. */
type Direction = 'input' | 'output';

/** The changes from `before` to `after` that can break a program, a sentence each. */
export function breakingChanges(before: Model, after: Model): string[] {
  const compared = new Map<string, string[]>();
  const uses = new Map<Shape, Set<Direction>>();
  const supertypes = { ...before.supertypes, ...after.supertypes };
  const isA = (kind: string, other: string) => kind === other || Boolean(supertypes[kind]?.includes(other));

  function compare(at: string, was: Shape, is: Shape, direction: Direction): string[] {
    if (isReference(was)) {
      uses.set(was, (uses.get(was) ?? new Set<Direction>()).add(direction));
      const key = JSON.stringify([was, is, direction]);
      if (!compared.has(key)) {
        compared.set(key, []); // ends the recursion of a type that contains itself
        compared.set(key, [...new Set(compare(was.slice(1), before.named![was.slice(1)]!, is, direction))]);
      }
      return compared.get(key)!;
    }
    return (Array.isArray(was) ? was : [was]).flatMap((one) => match(at, one, is, direction));
  }

  /** Compares one alternative of a union with the alternative of `is` that is most like it. */
  function match(at: string, one: Shape, is: Shape, direction: Direction): string[] {
    if (isReference(one) || Array.isArray(one)) return compare(at, one, is, direction);
    const was = structureOf(one);
    const offered = alternatives(after, is);
    if (direction === 'input' && offered.some(({ kind }) => kind === 'unknown')) return [];
    const similar = offered.filter((other) => {
      const [narrow, wide] = direction === 'input' ? [was, other] : [other, was];
      return isA(narrow.kind, wide.kind) && (wide.literal === undefined || wide.literal === narrow.literal);
    });
    if (similar.length === 0) {
      if (direction === 'output' && ['unknown', 'undefined', 'null'].includes(was.kind)) return [];
      return [`${at} no longer ${direction === 'input' ? 'accepts' : 'has'} ${was.literal ?? was.kind}`];
    }
    return similar
      .map((other) => compareStructures(at, was, other, direction))
      .reduce((best, next) => (next.length < best.length ? next : best));
  }

  /** As `compare`; in addition, output must not gain a kind that programs do not expect, such as `undefined`. */
  function compareFully(at: string, was: Shape, is: Shape, direction: Direction): string[] {
    const expected = alternatives(before, was).map(({ kind }) => kind);
    const isOpen = direction === 'input' || expected.length === 0 || expected.includes('unknown');
    const gained = isOpen ? [] : alternatives(after, is).filter(({ kind }) => !expected.some((one) => isA(kind, one)));
    return [...compare(at, was, is, direction), ...gained.map(({ kind }) => `${at} may now be ${kind}`)];
  }

  function compareStructures(at: string, was: Structure, is: Structure, given: Direction): string[] {
    const direction = was.opaque ? 'output' : given;
    const isFunction = was.kind === 'function';
    const inner = isFunction ? (direction === 'input' ? 'output' : 'input') : direction;
    const path = (name: string) => (isFunction ? `${at}(${name})` : `${at}.${name}`);
    const [old, now] = [membersOf(was), membersOf(is)];
    const changes = [...old].flatMap(([name, { shape, optional }]) => {
      const member = now.get(name);
      if (member === undefined) return [`${path(name)} was removed`];
      const weakened = inner === 'output' && member.optional && !optional ? [`${path(name)} may now be missing`] : [];
      return [...weakened, ...compareFully(path(name), shape, member.shape, inner)];
    });
    for (const [name, { optional }] of now) {
      const wasRequired = old.get(name)?.optional === false;
      if (inner === 'input' && !optional && !wasRequired) changes.push(`${path(name)} is now required`);
    }
    if (was.returns) changes.push(...compareFully(`${at}()`, was.returns, is.returns ?? 'unknown', direction));
    for (const [index, shape] of (was.of ?? []).entries()) {
      changes.push(...compareFully(`${at}<${index || ''}>`, shape, is.of?.[index] ?? 'unknown', direction));
    }
    if (direction === 'input') changes.push(...tighterLimits(at, was, is));
    return changes;
  }

  const compareAll = (group: 'values' | 'types') =>
    Object.entries(before[group] ?? {}).flatMap(([name, was]) => {
      const is = after[group]?.[name];
      if (is === undefined) return [`${name} was removed`];
      const directions = [...((group === 'types' && uses.get(was)) || ['output' as const])];
      return directions.flatMap((direction) => compareFully(name, was, is, direction));
    });
  return [...new Set([...compareAll('values'), ...compareAll('types')])].sort();
}

function tighterLimits(at: string, was: Structure, is: Structure): string[] {
  return Object.entries(is.limits ?? {}).flatMap(([name, limit]) => {
    const old = was.limits?.[name];
    const isLooser =
      (/max/i.test(name) && Number(limit) > Number(old)) || (/min/i.test(name) && Number(limit) < Number(old));
    return limit === old || isLooser ? [] : [`${at} now has ${name} ${limit} (was ${old ?? 'unlimited'})`];
  });
}

const isReference = (shape: Shape): shape is `#${string}` => typeof shape === 'string' && shape.startsWith('#');

function structureOf(shape: string | Structure): Structure {
  if (typeof shape !== 'string') return shape;
  return /^(["\d-]|true$|false$)/.test(shape) ? { kind: typeof JSON.parse(shape), literal: shape } : { kind: shape };
}

function alternatives(model: Model, shape: Shape): Structure[] {
  if (isReference(shape)) return alternatives(model, model.named![shape.slice(1)]!);
  return Array.isArray(shape) ? shape.flatMap((one) => alternatives(model, one)) : [structureOf(shape)];
}

function membersOf({ members = {} }: Structure): Map<string, { shape: Shape; optional: boolean }> {
  return new Map(
    Object.entries(members).map(([key, shape]) => [key.replace(/\?$/, ''), { shape, optional: key.endsWith('?') }]),
  );
}

/** The shape of a JSON value: its fields and their kinds. */
export function shapeOfValue(value: unknown): Shape {
  if (Array.isArray(value)) {
    const distinct = new Map(value.map(shapeOfValue).map((shape) => [JSON.stringify(shape), shape]));
    return { kind: 'Array', of: [[...distinct.values()]] };
  }
  if (value === null || typeof value !== 'object') return value === null ? 'null' : typeof value;
  return { kind: 'object', members: mapValues(value, shapeOfValue) };
}

export function mapValues<T, R>(
  record: Record<string, T> | object,
  map: (value: T, key: string) => R,
): Record<string, R> {
  return Object.fromEntries(Object.entries(record).map(([key, value]) => [key, map(value, key)]));
}

/** The values of `before` that are missing or different in `after`. Objects may gain fields; arrays keep their length. */
export function changedValues(before: unknown, after: unknown, at = ''): string[] {
  if (after === undefined) return [`${at} was removed`];
  const isObject = (value: unknown) => typeof value === 'object' && value !== null;
  const lengthOf = (value: unknown) => (Array.isArray(value) ? value.length : undefined);
  if (isObject(before) && isObject(after) && lengthOf(before) === lengthOf(after)) {
    return Object.entries(before as object).flatMap(([key, value]) =>
      changedValues(value, (after as Record<string, unknown>)[key], at ? `${at}.${key}` : key),
    );
  }
  return before === after ? [] : [`${at} changed from ${JSON.stringify(before)} to ${JSON.stringify(after)}`];
}
